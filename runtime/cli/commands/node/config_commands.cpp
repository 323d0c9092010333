#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/settings/options.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

json::array to_json(const std::vector<config_problem>& problems) {
  json::array result;
  for (const auto& problem : problems)
    result.push_back(json::object{
      {"file", problem.file}, {"line", problem.line}, {"column", problem.column}, {"message", problem.message}});
  return result;
}

// The file alone: what the environment says is not its fault.
exit_code check_file(const command_context& context, const std::string& file) {
  const auto loaded = load_settings(file, {}, {});
  const auto good = loaded.ok() && loaded.useless == 0; // `start` takes the latter, but who checks wants to know
  if (context.options.json)
    context.print_raw(json_of(
      json::object{{"ok", good}, {"problems", to_json(loaded.problems)}, {"warnings", to_json(loaded.warnings)}}));
  else
    report(context.console, loaded);
  if (good && !context.options.json)
    context.console.out << printable(file) << " is valid\n";
  return good ? exit_code::good : exit_code::usage;
}

exit_code show_settings(const command_context& context, const setting_options& given) {
  const auto loaded = given.load();
  report(context.console, loaded);
  const auto source_of = [&](const option& option) {
    const auto found = loaded.sources.find(std::string{option.name});
    return found == loaded.sources.end() ? std::string{"default"} : found->second;
  };
  if (context.options.json) {
    json::object result;
    for (const auto& option : options())
      result[{option.name.data(), option.name.size()}] =
        json::object{{"value", option_text(option, loaded.values)}, {"source", source_of(option)}};
    context.print_raw(json_of(result));
  } else {
    table result{{{"OPTION", false, true}, {"VALUE"}, {"FROM"}}};
    for (const auto& option : options()) {
      const auto source = source_of(option);
      const auto shade = source == "default" ? colour::dim : colour::plain;
      result.add({option.name, option_text(option, loaded.values), {source, shade}});
    }
    result.print(context.console);
    if (!loaded.values.commands.empty())
      context.console.out << "named commands: " << printable(strings::join_keys(loaded.values.commands, ", ")) << '\n';
    if (!loaded.values.receivers.empty()) {
      std::string names;
      for (const auto& [name, receiver] : loaded.values.receivers)
        names += (names.empty() ? "" : ", ") + name + " (" + receiver.kind + ")";
      context.console.out << "receivers: " << printable(names) << '\n';
    }
    if (!loaded.values.mcp.empty())
      context.console.out << "MCP servers: " << printable(strings::join_keys(loaded.values.mcp, ", ")) << '\n';
    if (!loaded.values.vehicles.empty())
      context.console.out << "vehicles: " << printable(strings::join_keys(loaded.values.vehicles, ", ")) << '\n';
  }
  return loaded.ok() ? exit_code::good : exit_code::usage;
}

} // namespace

void add_config_commands(CLI::App& app, command_context& context) {
  auto* config = app.add_subcommand("config", "Validate, show and reload a node's configuration");
  config->require_subcommand(1);
  config->footer("Example:\n  overwatch config check node.conf && overwatch start --config-file node.conf");

  auto file = std::make_shared<std::string>();
  auto* check = config->add_subcommand("check", "Validate a configuration file; exit code 2 if it is invalid");
  check->add_option("FILE", *file, "Configuration file")->required()->type_name("FILE");
  check->footer("Example:\n  overwatch config check node.conf");
  runs(check, context, [&context, file] { return check_file(context, *file); });

  auto* show = config->add_subcommand("show", "Show the settings that `start` would use, with the source of each");
  auto given = add_setting_options(show, context);
  show->footer("Example:\n  OVERWATCH_LOG_LEVEL=debug overwatch config show --config-file node.conf");
  runs(show, context, [&context, given] { return show_settings(context, *given); });

  add_reload_command(config, context);

  auto* reference = config->add_subcommand("reference", "Print all options as Markdown tables");
  reference->footer("Example:\n  overwatch config reference > options.md");
  runs(reference, context, [&context] {
    context.console.out << options_reference();
    return exit_code::good;
  });
}

} // namespace overwatch::cli
