#pragma once

#include "actors/interfaces/log.hpp"

#include <vector>

namespace overwatch {

/// The gauges of the tasks that wait only for a slot. `pages` has one page of each partition. Every type in `counts`
/// gets a sample, so that an empty queue shows as 0.
std::vector<metric_family> runnable_families(const std::vector<runnable_page>& pages,
                                             const std::vector<task_count>& counts);

} // namespace overwatch
