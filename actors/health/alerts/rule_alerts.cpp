#include "actors/health/alerts/rule_alerts.hpp"

#include "actors/health/alerts/problem_report.hpp"
#include "actors/state/documents/rule_document.hpp"
#include "messages/codec.hpp"

#include <utility>

namespace overwatch {

bool rule_alerts::set(const std::string& name, const std::string* document) {
  rule_document x;
  if (document == nullptr || !decode(*document, x) || !x.cursor || x.cursor->lost == 0)
    return lost_.erase(name) > 0;
  return std::exchange(lost_[name], x.cursor->lost) != x.cursor->lost;
}

void rule_alerts::report(alert_book& alerts, timestamp now) const {
  const auto has_ended = [this](const alert_record& x) { return is_rule_alert(x) && !lost_.contains(x.resource_id); };
  forget_problems(alerts, has_ended, "the rule was saved again or removed", now);
  for (const auto& [name, count] : lost_)
    report_problem(alerts, rule_resource_type, name, {},
                   "it lost " + std::to_string(count) +
                     " of its events, unevaluated or to a script error: handle them by hand, then reset the count "
                     "with `overwatch rules enable`",
                   now);
}

} // namespace overwatch
