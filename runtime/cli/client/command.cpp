#include "runtime/cli/client/command.hpp"

#include "config/text/duration_text.hpp"
#include "runtime/cli/client/access_key.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <cmath>
#include <ostream>

namespace overwatch::cli {

namespace {

milliseconds timeout_of(const global_options& x) { return milliseconds{std::llround(x.timeout_seconds * 1000)}; }

} // namespace

rest_client command_context::client() const { return client(timeout_of(options)); }

rest_client command_context::client(milliseconds timeout) const {
  return {nodes, timeout, find_access_key(options.key_file), options.ca_file};
}

rest_client command_context::first_node() const {
  return {options.url, timeout_of(options), find_access_key(options.key_file), options.ca_file};
}

void command_context::print_raw(const std::string& body) const {
  console.out << body;
  if (body.empty() || body.back() != '\n')
    console.out << '\n';
}

boost::json::value content_of(const rest_reply& reply) {
  auto content = parse_json(reply.body);
  if (!content)
    throw command_failure{exit_code::server, "the response is not JSON: is there an overwatch node at this URL?"};
  return std::move(*content);
}

void named_commands::add(const char* name, const char* meaning,
                         exit_code (*run)(const command_context&, const std::string&)) const {
  auto resource = std::make_shared<std::string>();
  auto* command = group->add_subcommand(name, meaning);
  command->add_option("NAME", *resource, argument)->required();
  command->footer("Example:\n  overwatch " + group->get_name() + ' ' + name + ' ' + example);
  runs(command, context, [&context = context, resource, run] { return run(context, *resource); });
}

void print_warnings(const console& console, const boost::json::value& content, const std::string& subject) {
  if (!content.is_object())
    return;
  for (const auto& warning : list_of(content, "warnings"))
    console.err << paint(console, colour::yellow, "warning") << ": " << printable(subject + text_of(warning)) << '\n';
}

void runs(CLI::App* command, command_context& context, std::function<exit_code()> action) {
  command->callback([&context, command, action = std::move(action)] {
    if (command->get_subcommands().empty()) // a group is called after the command in it
      context.action = action;
  });
}

CLI::Validator duration_as_seconds() {
  const auto convert = [](std::string& text) -> std::string {
    if (double number = 0; CLI::detail::lexical_cast(text, number))
      return {};
    const auto duration = parse_duration(text);
    if (!duration)
      return "'" + printable(text) + "' is not a duration such as 500ms, 30s, 5m or 1h30m";
    const auto count = duration->count();
    text = count % 1000 == 0 ? std::to_string(count / 1000) : std::to_string(static_cast<double>(count) / 1000);
    return {};
  };
  return {convert, ""};
}

CLI::App* add_group(CLI::App& app, command_context& context, const char* name, const char* meaning,
                    std::function<exit_code()> action) {
  auto* group = app.add_subcommand(name, meaning);
  group->require_subcommand(0, 1);
  runs(group, context, std::move(action));
  return group;
}

} // namespace overwatch::cli
