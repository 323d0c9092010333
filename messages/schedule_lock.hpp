#pragma once

#include <string>
#include <string_view>

/// The exclusive names that the node gives a schedule's runs and their retries.
namespace overwatch {

/// `node` is empty unless the schedule runs on each node.
inline std::string lock_of_schedule(const std::string& schedule, const std::string& node) {
  return "schedule:" + schedule + ":retry" + (node.empty() ? "" : '@' + node);
}

/// Such a name orders the retries, but needs no lease, because the runs themselves have none.
inline bool is_lock_of_schedule(std::string_view name) {
  return name.starts_with("schedule:") && (name.ends_with(":retry") || name.contains(":retry@"));
}

/// The name under which the runs of a schedule with `overlap: queue` wait on one node.
inline bool is_queue_of_schedule(std::string_view name) {
  return name.starts_with("schedule:") && name.contains(":queue@");
}

} // namespace overwatch
