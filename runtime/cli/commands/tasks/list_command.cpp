#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/strings.hpp"
#include "messages/task.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/views/task_view.hpp"
#include "runtime/cli/render/text.hpp"

#include <memory>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr uint32_t most_per_request = 1000; // the node's own limit

struct list_options {
  uint32_t limit = 20;
  std::vector<std::string> statuses, types, priorities, tags, assigned_to, subsystems, context;
  std::string origin, origin_id, workflow, from, to, text, cursor;
  bool held = false;
  std::string unique_key, fairness_key, search;
};

std::string past_time_text(const std::string& text, const char* flag) {
  if (text.empty())
    return text;
  if (text.front() != '-')
    return time_text(text, flag);
  if (const auto ago = parse_duration(std::string_view{text}.substr(1)))
    return format_time(now() - *ago);
  throw usage_failure(std::string{flag} + ": '" + printable(text) +
                      "' is not a time such as \"2026-11-22 08:00\" or an age such as -1h");
}

std::string query_of(const list_options& options) {
  std::string result = "?limit=" + std::to_string(options.limit);
  const auto add = [&](const char* name, const std::string& encoded) {
    if (!encoded.empty())
      result += std::string{"&"} + name + "=" + encoded;
  };
  add("status", strings::join(options.statuses, ",", percent_encode));
  add("task_type", strings::join(options.types, ",", percent_encode));
  add("priority", strings::join(options.priorities, ",", percent_encode));
  add("tags", strings::join(options.tags, ",", percent_encode));
  add("assigned_to", strings::join(options.assigned_to, ",", percent_encode));
  add("subsystem", strings::join(options.subsystems, ",", percent_encode));
  for (const auto& text : options.context) {
    const auto pair = parse_pair(text);
    if (!pair)
      throw command_failure{exit_code::usage, "--context: '" + printable(text) + "' is not KEY=VALUE"};
    add(("context." + percent_encode(pair->first)).c_str(), percent_encode(pair->second));
  }
  add("origin", options.origin);
  add("origin_id", percent_encode(options.origin_id));
  add("unique_key", percent_encode(options.unique_key));
  add("fairness_key", percent_encode(options.fairness_key));
  add("workflow", percent_encode(options.workflow));
  add("created_from", percent_encode(past_time_text(options.from, "--from")));
  add("created_to", percent_encode(past_time_text(options.to, "--to")));
  add("q", percent_encode(options.text));
  add("search", percent_encode(options.search));
  add("held", options.held ? "true" : "");
  add("cursor", percent_encode(options.cursor));
  return result;
}

exit_code list_tasks(const command_context& context, list_options options) {
  const auto client = context.client();
  options.workflow = whole_id(client, options.workflow, "workflows");
  const auto reply = client.request("GET", "/tasks" + query_of(options));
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
  const auto list = [&](const char* flag, std::vector<std::string>& place, const char* meaning) {
    return add_list_option(command, flag, place, meaning)->delimiter(',');
  };
  command->add_option("--limit", options->limit, "Maximum number of tasks")
    ->check(CLI::Range(1U, most_per_request))
    ->capture_default_str();
  list("--status", options->statuses, "Filter by status")->check(CLI::IsMember(texts_of(task_status_names)));
  command->add_flag("--held", options->held, "Only held tasks");
  list("--type", options->types, "Filter by task type");
  list("--priority", options->priorities, "Filter by priority")->check(CLI::IsMember(texts_of(priority_names)));
  list("--tag", options->tags, "Filter by tag");
  list("--assigned-to", options->assigned_to, "Filter by assignee");
  list("--subsystem", options->subsystems, "Filter by subsystem");
  add_list_option(command, "--context", options->context, "Filter by context entry; all given entries must match",
                  "KEY=VALUE");
  command->add_option("--origin", options->origin, "Filter by what created the task")
    ->check(CLI::IsMember(texts_of(origin_kind_names)));
  command->add_option("--origin-id", options->origin_id,
                      "Filter by the id of the rule, schedule, alert or task that created it");
  command->add_option("--unique-key", options->unique_key, "Filter by unique key")->type_name("KEY");
  command->add_option("--fairness-key", options->fairness_key, "Filter by fairness key")->type_name("KEY");
  command->add_option("--workflow", options->workflow, "Filter by workflow id")->type_name("ID");
  command->add_option("--from", options->from, "Created at or after this time; -1h means one hour ago")
    ->type_name("TIME|-DURATION");
  command->add_option("--to", options->to, "Created before this time")->type_name("TIME|-DURATION");
  command->add_option("--text", options->text, "Filter by text in the name, ignoring case");
  command
    ->add_option("--search", options->search,
                 "Search the name, keys, tags, context and the first 2 KiB of the payload, ignoring case")
    ->type_name("TEXT");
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
