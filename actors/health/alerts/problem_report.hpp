#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/alert_text.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace overwatch {

/// Reports the state of something that no monitor checks, such as a schedule, a receiver or a stored document.
/// An empty `problem` means that it is healthy, and an empty `node` that it belongs to no node.
inline void report_problem(alert_book& alerts, std::string_view type, const std::string& id, const std::string& node,
                           const std::string& problem, timestamp now,
                           health_status severity = health_status::unhealthy) {
  resource_state state;
  state.resource_type = type;
  state.resource_id = id;
  state.node = node;
  state.status = problem.empty() ? health_status::healthy : severity;
  state.checked_at = now;
  state.problem = problem;
  resource_terms terms;
  terms.group = title_of(state.resource_type, id);
  alerts.see(state, terms, now);
}

/// Forgets the resources whose active alert `has_ended`, and gives `why` as the reason.
template <class Predicate>
void forget_problems(alert_book& alerts, Predicate has_ended, const std::string& why, timestamp now) {
  std::set<std::pair<std::string, std::string>> ended; // by type and id
  for (const auto& id : alerts.active())
    if (const auto& x = alerts.find(id)->record; has_ended(x))
      ended.emplace(x.resource_type, x.resource_id);
  for (const auto& [type, id] : ended)
    alerts.forget(type, id, why, now);
}

} // namespace overwatch
