#pragma once

#include "messages/task.hpp"

#include <string>
#include <string_view>

/// Machine tasks: the built-in task types that examine or change the machine on which they run.
namespace overwatch {

inline bool is_machine_task(std::string_view task_type) {
  return task_type == "system_health" || task_type == "performance_check" || task_type == "data_backup" ||
         task_type == "maintenance" || task_type == "security_scan";
}

/// Whether a schedule of such tasks gets a home. `source` is that of the payload: any server can back up the store.
inline bool works_with_local_files(std::string_view task_type, std::string_view source) {
  return task_type == "maintenance" || task_type == "security_scan" || (task_type == "data_backup" && source != "node");
}

/// The exclusive name of maintenance tasks. They compact the store, which must not slow down two servers at once.
inline constexpr std::string_view maintenance_lock = "overwatch:maintenance";

/// An edge node has no replica of the store, and would hold the lock for as long as it is offline.
inline void place_on_machine(task_spec& x, const std::string& node, bool is_server = true) {
  x.placement = {node, {}};
  if (is_server && x.task_type == "maintenance")
    x.resources.exclusive.emplace_back(maintenance_lock);
}

/// Why a machine task without a placement is probably a mistake in a cluster. The fix follows.
inline std::string unplaced_machine_task_warning(std::string_view task_type) {
  return std::string{task_type} + " has no placement, so it runs on whichever server is free: ";
}

/// The KV keys with the last completed machine tasks. The node's name, a slash and the task type follow.
inline constexpr std::string_view machine_report_prefix = "machines/";

} // namespace overwatch
