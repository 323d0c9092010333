#include "actors/health/alerts/rule_alerts.hpp"

#include "actors/health/alerts/problem_report.hpp"
#include "actors/state/rule_document.hpp"
#include "messages/codec.hpp"

#include <set>
#include <utility>

namespace overwatch {

bool rule_alerts::set(const std::string& name, const std::string* document) {
  rule_document x;
  if (document == nullptr || !decode(*document, x) || !x.cursor || x.cursor->lost == 0)
    return lost_.erase(name) > 0;
  return std::exchange(lost_[name], x.cursor->lost) != x.cursor->lost;
}

void rule_alerts::report(alert_book& alerts, timestamp now) const {
  std::set<std::string> ended;
  for (const auto& id : alerts.active())
    if (const auto& x = alerts.find(id)->record; is_rule_alert(x) && lost_.count(x.resource_id) == 0)
      ended.insert(x.resource_id);
  for (const auto& name : ended)
    alerts.forget(std::string{rule_resource_type}, name, "the rule was saved again or removed", now);
  for (const auto& [name, count] : lost_)
    report_problem(alerts, rule_resource_type, name, {},
                   "it lost " + std::to_string(count) +
                     " of its events, unevaluated or to a script error: handle them by hand, then reset the count "
                     "with `overwatch rules enable`",
                   now);
}

} // namespace overwatch
