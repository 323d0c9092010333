#include "runtime/cli/commands/tasks/submit_warnings.hpp"

#include "messages/machine_tasks.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <optional>
#include <set>
#include <string>

namespace overwatch::cli {

namespace {

// A placed task may run on a node with other commands.
std::string local_command_of(const boost::json::value& task) {
  const auto type = text_of(task, "task_type");
  const auto* payload = find_field(task, "payload");
  if (payload == nullptr || (!type.empty() && type != "user_task") || find_field(task, "placement") != nullptr)
    return {};
  return text_of(*payload, "command");
}

// Nothing if the request fails, as it does for a key that may only submit.
std::optional<boost::json::value> try_to_read(const rest_client& client, const std::string& path) {
  try {
    return content_of(client.request("GET", path));
  } catch (const command_failure&) {
    return std::nullopt;
  }
}

} // namespace

void warn_of_unknown_names(const console& console, const rest_client& client, const boost::json::array& tasks) {
  std::set<std::string> commands;
  std::set<std::string> unplaced; // types of machine tasks
  for (const auto& task : tasks) {
    const auto* payload = find_field(task, "payload");
    if (auto type = text_of(task, "task_type");
        is_machine_task(type) && find_field(task, "placement") == nullptr &&
        !works_with_local_files(type, payload != nullptr ? text_of(*payload, "source") : ""))
      unplaced.insert(std::move(type));
    if (auto command = local_command_of(task); !command.empty())
      commands.insert(std::move(command));
  }
  boost::json::array warnings;
  const auto config = commands.empty() ? std::nullopt : try_to_read(client, "/config");
  if (const auto* known = config ? find_field(*config, "commands") : nullptr)
    for (const auto& name : commands)
      if (find_field(*known, name) == nullptr)
        warnings.emplace_back("command \"" + name + "\" is not configured on this node, so its tasks fail here: add " +
                              "it to the configuration and run `overwatch config reload`");
  if (const auto cluster = unplaced.empty() ? std::nullopt : try_to_read(client, "/cluster");
      cluster && list_of(*cluster, "nodes").size() > 1)
    for (const auto& type : unplaced)
      warnings.emplace_back(unplaced_machine_task_warning(type) + "add --node NAME (placement.node)");
  print_warnings(console, boost::json::object{{"warnings", std::move(warnings)}});
}

} // namespace overwatch::cli
