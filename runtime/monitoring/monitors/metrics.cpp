#include "runtime/monitoring/monitors/metrics.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch::monitors {

const metric* find_metric(monitor_kind kind, std::string_view name) {
  const auto* known = std::find_if(std::begin(all_metrics), std::end(all_metrics),
                                   [&](const metric& x) { return x.kind == kind && x.name == name; });
  return known == std::end(all_metrics) ? nullptr : known;
}

probe_finding::value measured(monitor_kind kind, std::string_view name, std::optional<double> number,
                              std::string note) {
  const auto* known = find_metric(kind, name);
  return {std::string{name}, number, std::string{known == nullptr ? std::string_view{} : known->unit}, std::move(note)};
}

bool has_threshold_for(const monitor_definition& x, std::string_view metric) {
  return std::any_of(x.limits.begin(), x.limits.end(), [metric](const auto& rule) {
    return rule.metric == metric && (rule.limits.warning || rule.limits.critical);
  });
}

std::vector<metric_rule> default_limits(monitor_kind kind) {
  std::vector<metric_rule> result;
  for (const auto& x : all_metrics) {
    if (x.kind != kind || (!x.warning && !x.critical))
      continue;
    metric_rule rule;
    rule.metric = x.name;
    rule.limits.side = x.side;
    rule.limits.warning = x.warning;
    rule.limits.critical = x.critical;
    rule.limits.lasting = x.lasting;
    result.push_back(std::move(rule));
  }
  return result;
}

} // namespace overwatch::monitors
