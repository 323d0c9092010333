#pragma once

#include "runtime/monitoring/monitors/flagged_resources.hpp"

#include <vector>

namespace overwatch::monitors {

/// Reports the task of each `overdue_attempt` as a resource of its own.
class overdue_handlers {
public:
  std::vector<probe_finding> find(const caf::expected<type_health_reply>& reply, timestamp now);

private:
  flagged_resources resources_{"handler_overdue", "whether the handler still runs"};
};

} // namespace overwatch::monitors
