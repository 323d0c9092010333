#pragma once

#include "runtime/monitoring/monitors/flagged_resources.hpp"

#include <vector>

namespace overwatch::monitors {

/// Reports each workflow with an open undo as a resource of its own, so that one alert hides no other. One further
/// resource counts the workflows beyond `max_unsettled_workflows`.
class unsettled_workflows {
public:
  /// After an error, the resources of the previous check have no data.
  std::vector<probe_finding> find(const caf::expected<type_health_reply>& reply, timestamp now);

private:
  flagged_resources resources_{"unsettled", "what the workflow owes"};
};

} // namespace overwatch::monitors
