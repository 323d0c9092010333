#pragma once

#include "actors/seams/probe.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// Reports each health gate that has had no value for `gate_value_grace` as a resource of its own. A gate that has
/// recovered or was deleted stays for ten minutes with a good value, which resolves its alert.
class gates_without_value {
public:
  /// An error, such as that of a leader of an earlier release, neither raises nor resolves an alert.
  std::vector<probe_finding> find(const caf::expected<gate_readings_reply>& reply, timestamp now);

private:
  std::map<std::string, timestamp> last_bad_; // by gate
};

} // namespace overwatch::monitors
