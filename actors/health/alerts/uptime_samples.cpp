#include "actors/health/alerts/uptime_samples.hpp"

#include "messages/availability.hpp"
#include "messages/uptime.hpp"

namespace overwatch {

namespace {

bool counts_as_down(const resource_state& x) { return is_outage(x) || !x.problem.empty(); }

} // namespace

std::vector<pushed_metric> uptime_samples(const monitor_book& monitors, const resource_book& resources,
                                          const watch_plan& plan, const edge_book& edges, timestamp now) {
  std::map<std::string_view, bool> down;
  for (const auto& [key, x] : resources.all()) {
    const auto* monitor = monitors.find(x.state.monitor);
    if (monitor == nullptr || monitor->paused || x.missed_since || (!x.pushed && plan.is_away(x.state.node)))
      continue;
    if (edges.find(x.state.node) != nullptr && !edges.is_current(x.state.node, now))
      continue;
    auto& is_down = down[x.state.monitor];
    is_down = is_down || counts_as_down(x.state);
  }
  std::vector<pushed_metric> result;
  result.reserve(down.size());
  for (const auto& [name, is_down] : down)
    result.push_back(
      {uptime_resource_type, std::string{name}, uptime_metric, is_down ? 0.0 : 100.0, "%", std::nullopt, now});
  return result;
}

} // namespace overwatch
