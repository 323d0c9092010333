#pragma once

#include <string>
#include <string_view>

/// The exclusive name that the node gives the retries of a schedule's runs.
namespace overwatch {

/// `node` is empty unless the schedule runs on each node.
inline std::string lock_of_schedule(const std::string& schedule, const std::string& node) {
  return "schedule:" + schedule + ":retry" + (node.empty() ? "" : '@' + node);
}

/// Such a name orders the retries, but needs no lease, because the runs themselves have none.
inline bool is_lock_of_schedule(std::string_view name) {
  return name.starts_with("schedule:") && (name.ends_with(":retry") || name.contains(":retry@"));
}

} // namespace overwatch
