#include "actors/health/checks/field_checks.hpp"

#include <cmath>

namespace overwatch {

failure check_hours(const std::string& field, const std::vector<time_window>& hours) {
  constexpr uint16_t minutes_of_day = 1'440;
  if (hours.size() > max_windows)
    return {ec::invalid, field,
            "has " + std::to_string(hours.size()) + " entries; at most " + std::to_string(max_windows) +
              " are allowed"};
  for (size_t i = 0; i < hours.size(); ++i) {
    auto at = field + '/' + std::to_string(i);
    if (hours[i].days == 0 || hours[i].days > 0x7F)
      return {ec::invalid, at + "/days", "must name at least one day of the week"};
    if (hours[i].from >= minutes_of_day)
      return {ec::invalid, at + "/from", "must be a time from 00:00 to 23:59"};
    if (hours[i].to >= minutes_of_day)
      return {ec::invalid, at + "/to", "must be a time from 00:00 to 23:59"};
  }
  return {};
}

failure check_limits(const std::string& field, const metric_limits& x) {
  auto wrong = [&](const char* part, std::string why) { return failure{ec::invalid, field + part, std::move(why)}; };
  auto above = x.side == comparison::above;
  for (const auto& [part, value] :
       {std::pair{"/warning", x.warning}, std::pair{"/critical", x.critical}, std::pair{"/clear", x.clear}})
    if (value && !std::isfinite(*value))
      return wrong(part, "is not a number");
  if (x.warning && x.critical && (above ? *x.critical < *x.warning : *x.critical > *x.warning))
    return wrong("/critical", above ? "must not be below the warning threshold when alerting on high values"
                                    : "must not be above the warning threshold when alerting on low values");
  auto first = x.warning ? x.warning : x.critical;
  if (x.clear && first && (above ? *x.clear > *first : *x.clear < *first))
    return wrong("/clear", "is inside the alerting range: use a value on the healthy side of the threshold");
  if (x.lasting < milliseconds{0} || x.lasting > std::chrono::hours{24})
    return wrong("/for", "must be from 0 to 1 day");
  return {};
}

} // namespace overwatch
