#include "http/api/definition_warnings.hpp"

#include "http/json/json_text.hpp"
#include "messages/machine_tasks.hpp"

namespace overwatch::http {

namespace {

// Of the task template of a schedule, a rule or a monitor's repair. Empty: it runs no named command.
std::string_view command_of_definition(const json::value& definition) {
  const auto* repair = member_of(&definition, "repair");
  const auto* task = member_of(repair != nullptr ? repair : &definition, "task");
  if (const auto* type = member_of(task, "task_type"); type != nullptr && if_text(*type) != "user_task")
    return {};
  for (const auto* payload : {"payload", "metadata"})
    if (const auto* command = member_of(member_of(task, payload), "command"))
      return if_text(*command).value_or("");
  return {};
}

// Such nodes have configurations of their own, so that of this node proves nothing.
bool targets_fleet(service& s, const json::value& definition) {
  const auto* each_node = member_of(&definition, "each_node");
  const auto* labels = member_of(&definition, "node_labels");
  if ((each_node != nullptr && *each_node == true) || (labels != nullptr && labels->is_object()))
    return true;
  const auto* placement = member_of(member_of(&definition, "task"), "placement");
  const auto* node = member_of(placement != nullptr ? placement : &definition, "node");
  const std::string name{node == nullptr ? "" : if_text(*node).value_or("")};
  return !name.empty() && s.ask<edges_reply>(edges_request{name});
}

std::string unknown_command_warning(service& s, const json::value& definition) {
  const std::string command{command_of_definition(definition)};
  if (command.empty() || s.options.configuration()->commands.contains(command) || targets_fleet(s, definition))
    return {};
  return "command \"" + command.substr(0, task_limits::name_bytes) +
         "\" is not configured on this node, so its tasks fail here: add it to the configuration and run `overwatch "
         "config reload`";
}

// Built-in rules and repairs place their tasks themselves.
std::string unplaced_task_warning(service& s, const json::value& definition) {
  const auto* task = member_of(&definition, "task");
  const auto* placement = member_of(task, "placement");
  const auto* built_in = member_of(&definition, "built_in");
  const auto task_type = std::string{member_text(task, "task_type")};
  if (!is_machine_task(task_type) || (placement != nullptr && !placement->is_null()) ||
      (built_in != nullptr && *built_in == true) || targets_fleet(s, definition))
    return {};
  const auto is_schedule = built_in == nullptr;
  if (is_schedule && works_with_local_files(task_type, member_text(member_of(task, "payload"), "source")))
    return {}; // it gets a home
  const auto cluster = s.ask<cluster_status>(cluster_request{});
  if (!cluster || cluster->nodes.size() < 2)
    return {};
  return unplaced_machine_task_warning(task_type) +
         (is_schedule ? "add --node NAME or --each-node" : "set placement.node in the task");
}

} // namespace

std::vector<std::string> warnings_about(service& s, const json::value& definition) {
  std::vector<std::string> result;
  for (auto* check : {unknown_command_warning, unplaced_task_warning})
    if (auto warning = check(s, definition); !warning.empty())
      result.push_back(std::move(warning));
  if (const auto warning = member_text(&definition, "threshold_warning"); !warning.empty())
    result.emplace_back(warning);
  return result;
}

} // namespace overwatch::http
