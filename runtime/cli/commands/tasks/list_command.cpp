#include "config/text/comma_list.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/task.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/commands/tasks/task_filter_flags.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr uint32_t most_per_request = 1000; // the node's own limit

struct list_options {
  uint32_t limit = 20;
  task_filter_flags filter;
  std::string cursor;
};

std::string query_of(const rest_client& client, const list_options& options) {
  std::string result = "?limit=" + std::to_string(options.limit);
  for (const auto& [name, values, is_list] : options.filter.conditions(client))
    for (const auto& value : values)
      result += '&' + percent_encode(name) + '=' + percent_encode(is_list ? escape_commas(value) : value);
  return options.cursor.empty() ? result : result + "&cursor=" + percent_encode(options.cursor);
}

exit_code list_tasks(const command_context& context, const list_options& options) {
  const auto client = context.client();
  const auto reply = client.request("GET", "/tasks" + query_of(client, options));
  if (context.options.json) {
    context.print_raw(reply.body);
    return exit_code::good;
  }
  const auto content = content_of(reply);
  print_tasks(context.console, list_of(content, "tasks"), now());
  if (reply.headers.count("overwatch-cut-short") > 0)
    context.console.err << "the search reached its time limit, so the list may be incomplete\n";
  if (const auto next = reply.headers.find("overwatch-next-cursor"); next != reply.headers.end())
    context.console.err << "more: --cursor " << printable(next->second) << '\n';
  return exit_code::good;
}

} // namespace

void add_list_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<list_options>();
  auto* command = app.add_subcommand("list-tasks", "List tasks, newest first");
  command->add_option("--limit", options->limit, "Maximum number of tasks")
    ->check(CLI::Range(1U, most_per_request))
    ->capture_default_str();
  options->filter.add_to(command);
  command->add_option("--cursor", options->cursor, "Continue from the cursor of the previous page");
  command->footer(
    "Repeat a filter or separate its values with commas to match any of them. Different filters must all match.\n"
    "Examples:\n"
    "  overwatch list-tasks --status failed,cancelled --from=-1h\n"
    "  overwatch list-tasks --search 4711\n"
    "  overwatch list-tasks --tag nightly --context user_id=17 --json | jq -r '.[].id'");
  runs(command, context, [&context, options] { return list_tasks(context, *options); });
}

} // namespace overwatch::cli
