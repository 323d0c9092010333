#pragma once

#include "actors/seams/probe.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// Reports each workflow with an open undo as a resource of its own, so that one alert hides no other. One further
/// resource counts the workflows beyond `max_unsettled_workflows`. A resource that has recovered stays for ten minutes
/// with its good value, which resolves its alert.
class unsettled_workflows {
public:
  /// After an error, the resources of the previous check have no data.
  std::vector<probe_finding> find(const caf::expected<type_health_reply>& reply, timestamp now);

private:
  std::map<std::string, timestamp> last_bad_; // by resource
};

} // namespace overwatch::monitors
