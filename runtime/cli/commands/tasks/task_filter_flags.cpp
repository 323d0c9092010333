#include "runtime/cli/commands/tasks/task_filter_flags.hpp"

#include "messages/task.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/text.hpp"

namespace overwatch::cli {

namespace {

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

} // namespace

void task_filter_flags::add_to(CLI::App* command) {
  const auto list = [&](const char* flag, std::vector<std::string>& place, const char* meaning) {
    return add_comma_list_option(command, flag, place, meaning);
  };
  list("--status", statuses, "Filter by status")->check(each_is_member(texts_of(task_status_names)));
  command->add_flag("--held", held, "Only held tasks");
  list("--waits-for", waits, "Only tasks that wait for this")->type_name("approval|gate[:NAME]|signal[:NAME]");
  list("--type", types, "Filter by task type");
  list("--priority", priorities, "Filter by priority")->check(each_is_member(texts_of(priority_names)));
  list("--tag", tags, "Filter by tag");
  list("--assigned-to", assigned_to, "Filter by assignee");
  list("--subsystem", subsystems, "Filter by subsystem");
  add_list_option(command, "--context", context, "Filter by context entry; all given entries must match", "KEY=VALUE");
  command->add_option("--origin", origin, "Filter by what created the task")
    ->check(CLI::IsMember(texts_of(origin_kind_names)));
  command->add_option("--origin-id", origin_id,
                      "Filter by the id of the rule, schedule, alert or task that created it");
  command->add_option("--required-gate", required_gate, "Filter by a gate that the task requires")->type_name("NAME");
  command->add_option("--unique-key", unique_key, "Filter by unique key")->type_name("KEY");
  command->add_option("--fairness-key", fairness_key, "Filter by fairness key")->type_name("KEY");
  command->add_option("--pinned-version", pinned_version, "Filter by the worker version that tasks are pinned to")
    ->type_name("VERSION");
  command->add_option("--workflow", workflow, "Filter by workflow id")->type_name("ID");
  command->add_option("--from", from, "Created at or after this time; -1h means one hour ago")
    ->type_name("TIME|-DURATION");
  command->add_option("--to", to, "Created before this time")->type_name("TIME|-DURATION");
  command->add_option("--text", text, "Filter by text in the name, ignoring case");
  command
    ->add_option("--search", search,
                 "Search the name, keys, tags, context and the first 2 KiB of the payload, ignoring case")
    ->type_name("TEXT");
}

std::vector<task_filter_flags::condition> task_filter_flags::conditions(const rest_client& client) const {
  std::vector<condition> result;
  const auto add_list = [&](const std::string& name, const std::vector<std::string>& values) {
    if (!values.empty())
      result.push_back({name, values, true});
  };
  const auto add = [&](const std::string& name, const std::string& value) {
    if (!value.empty())
      result.push_back({name, {value}});
  };
  add_list("status", statuses);
  add_list("waits_for", waits);
  add_list("task_type", types);
  add_list("priority", priorities);
  add_list("tags", tags);
  add_list("assigned_to", assigned_to);
  add_list("subsystem", subsystems);
  for (const auto& entry : context) {
    const auto pair = parse_pair(entry);
    if (!pair)
      throw usage_failure("--context: '" + printable(entry) + "' is not KEY=VALUE");
    result.push_back({"context." + pair->first, {pair->second}});
  }
  add("origin", origin);
  add("origin_id", origin_id);
  add("required_gate", required_gate);
  add("unique_key", unique_key);
  add("fairness_key", fairness_key);
  add("pinned_version", pinned_version);
  add("workflow", whole_id(client, workflow, "workflows"));
  add("created_from", past_time_text(from, "--from"));
  add("created_to", past_time_text(to, "--to"));
  add("q", text);
  add("search", search);
  add("held", held ? "true" : "");
  return result;
}

} // namespace overwatch::cli
