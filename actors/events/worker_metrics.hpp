#pragma once

#include "messages/metric.hpp"
#include "messages/requests.hpp"

#include <vector>

namespace overwatch {

/// The gauges `overwatch_worker_slots` and `overwatch_worker_slots_busy`: the slots of attached workers, summed by task
/// type. Slots that the types of a worker share count for each of them. Pools of the node's own handlers are ignored.
std::vector<metric_family> worker_families(const std::vector<pool_status>& pools);

} // namespace overwatch
