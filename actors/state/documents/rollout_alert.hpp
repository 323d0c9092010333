#pragma once

#include "messages/monitor.hpp"

#include <cstddef>
#include <string>
#include <utility>

namespace overwatch {

/// The pushed metric that raises the alert of a finished rollout, or resolves it with 0 nodes.
inline pushed_metric rollout_metric(std::string id, size_t incomplete_nodes) {
  metric_limits limits;
  limits.critical = 1;
  return {"rollout", std::move(id), "incomplete_nodes", static_cast<double>(incomplete_nodes), {}, limits, {}};
}

} // namespace overwatch
