#include "actors/health/delivery/alert_selection.hpp"

#include "config/text/glob.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"

#include <algorithm>

namespace overwatch {

std::vector<std::string> tags_of(const monitor_definition& x) {
  constexpr std::string_view separators = ", \t";
  std::vector<std::string> result;
  auto option = x.options.find("tags");
  if (option == x.options.end())
    return result;
  const auto& text = option->second;
  for (auto begin = text.find_first_not_of(separators); begin != std::string::npos;) {
    auto end = text.find_first_of(separators, begin);
    result.push_back(text.substr(begin, end - begin));
    begin = text.find_first_not_of(separators, end);
  }
  return result;
}

bool selects_all(const receiver_rule& to) { return to.monitors.empty() && to.schedules.empty() && to.tags.empty(); }

bool selects(const receiver_rule& to, const alert_record& x, const std::vector<std::string>& tags) {
  auto matches = [](const std::vector<std::string>& patterns, const std::string& name) {
    return std::any_of(patterns.begin(), patterns.end(), [&](const auto& one) { return fits_filter(one, name); });
  };
  return selects_all(to) ||
         matches(is_schedule_alert(x) ? to.schedules : to.monitors, x.monitor.empty() ? x.resource_id : x.monitor) ||
         std::any_of(tags.begin(), tags.end(), [&](const auto& tag) { return matches(to.tags, tag); });
}

} // namespace overwatch
