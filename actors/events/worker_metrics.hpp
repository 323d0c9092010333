#pragma once

#include "messages/metric.hpp"
#include "messages/requests.hpp"
#include "messages/worker_versions.hpp"

#include <vector>

namespace overwatch {

/// The gauges `overwatch_worker_slots` and `overwatch_worker_slots_busy`: the slots of attached workers, summed by task
/// type. Slots that the types of a worker share count for each of them. Pools of the node's own handlers are ignored,
/// and so are the slots of retired and drained workers.
std::vector<metric_family> worker_families(const std::vector<pool_status>& pools, const worker_versions_reply& known);

/// Makes `version_attempts_family` list exactly the versions that have a pin, an attempt, or one of these pools, and
/// adds the gauge `overwatch_version_pinned_tasks` for them.
void add_version_families(std::vector<metric_family>& all, const std::vector<pool_status>& pools,
                          const worker_versions_reply& known);

} // namespace overwatch
