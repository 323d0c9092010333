#include "actors/health/alerts/uptime_samples.hpp"

#include "messages/availability.hpp"
#include "messages/uptime.hpp"

namespace overwatch {

namespace {

bool counts_as_down(const resource_state& x) { return is_outage(x) || !x.problem.empty(); }

int sampled_severity(health_status x) {
  return x == health_status::healthy ? 0 : x == health_status::degraded ? 1 : x == health_status::no_data ? 2 : 3;
}

struct sampled_monitor {
  bool is_down = false;
  int severity = 0;
};

} // namespace

std::vector<pushed_metric> uptime_samples(const monitor_book& monitors, const resource_book& resources,
                                          const watch_plan& plan, const edge_book& edges, timestamp now) {
  std::map<std::string_view, sampled_monitor> sampled;
  for (const auto& [key, x] : resources.all()) {
    const auto* monitor = monitors.find(x.state.monitor);
    if (monitor == nullptr || monitor->paused || x.missed_since || (!x.pushed && plan.is_away(x.state.node)))
      continue;
    if (edges.find(x.state.node) != nullptr && !edges.is_current(x.state.node, now))
      continue;
    auto& one = sampled[x.state.monitor];
    one.is_down = one.is_down || counts_as_down(x.state);
    one.severity = std::max(one.severity, sampled_severity(x.state.status));
  }
  std::vector<pushed_metric> result;
  result.reserve(sampled.size());
  for (const auto& [name, x] : sampled) {
    result.push_back(
      {uptime_resource_type, std::string{name}, uptime_metric, x.is_down ? 0.0 : 100.0, "%", std::nullopt, now});
    if (!x.is_down && x.severity > 0)
      result.push_back(
        {uptime_resource_type, std::string{name}, "severity", static_cast<double>(x.severity), "", std::nullopt, now});
  }
  return result;
}

} // namespace overwatch
