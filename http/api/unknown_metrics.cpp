#include "http/api/unknown_metrics.hpp"

#include "config/text/strings.hpp"
#include "http/json/monitor_json.hpp"

#include <algorithm>
#include <string_view>

namespace overwatch::http {

unknown_metrics::unknown_metrics(const api_options& options, const monitor_definition& x) {
  const auto of_kind = options.monitor_metrics.find(x.kind);
  if (of_kind == options.monitor_metrics.end() || x.limits.empty())
    return;
  constexpr std::string_view metric_option = "metric.";
  auto known = of_kind->second;
  for (const auto& [name, value] : x.options)
    if (name.starts_with(metric_option))
      known.push_back(name.substr(metric_option.size()));
  const auto lacks = [](const auto& list, const std::string& name) {
    return std::find(list.begin(), list.end(), name) == list.end();
  };
  for (const auto& rule : x.limits)
    if ((rule.limits.warning || rule.limits.critical) && lacks(known, rule.metric) && lacks(names_, rule.metric))
      names_.push_back(rule.metric);
  if (!names_.empty())
    warning_ = "the check has no metric \"" + strings::join(names_, "\" or \"") +
               "\", so a threshold is not evaluated: remove it, or use one of " + strings::join(known, ", ");
}

health_status unknown_metrics::mark(std::vector<resource_state>& resources) const {
  const auto before = worst_of(resources);
  for (auto& x : resources) {
    const auto has_value = [&x](const std::string& name) {
      return std::ranges::any_of(x.readings,
                                 [&name](const metric_reading& one) { return one.metric == name && one.value; });
    };
    if (x.status == health_status::healthy && !std::ranges::all_of(names_, has_value)) {
      x.status = health_status::no_data;
      x.problem = warning_;
    }
  }
  return before == health_status::healthy ? worst_of(resources) : before;
}

} // namespace overwatch::http
