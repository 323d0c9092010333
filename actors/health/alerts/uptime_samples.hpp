#pragma once

#include "actors/health/checks/edge_book.hpp"
#include "actors/health/checks/resource_book.hpp"
#include "actors/health/checks/watch_plan.hpp"

namespace overwatch {

inline constexpr auto uptime_sample_interval = std::chrono::seconds{10};

/// One sample for each monitor: 0 % while any of its resources has an outage or cannot be checked, otherwise
/// 100 %. A monitor that is paused, or has no current state, has no sample. The resources of an offline edge node have
/// no current state.
///
/// A monitor that is up but not healthy has a second sample, `severity`: 1 for degraded, 2 for no data, 3 for critical.
std::vector<pushed_metric> uptime_samples(const monitor_book& monitors, const resource_book& resources,
                                          const watch_plan& plan, const edge_book& edges, timestamp now);

} // namespace overwatch
