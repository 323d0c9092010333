#pragma once

#include "actors/seams/probe.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// Reports each task type that mostly fails, has held or stalled tasks, or skipped an undo as a resource of its own, so
/// that each has its own alerts. A type that has recovered stays for ten minutes with its good values, which resolve
/// them.
class failing_types {
public:
  /// After an error, the types of the previous check have no data.
  std::vector<probe_finding> find(const caf::expected<type_health_reply>& reply, timestamp now);

private:
  std::map<std::string, timestamp> last_bad_; // by task type
};

} // namespace overwatch::monitors
