#include "actors/health/alerts/key_alerts.hpp"

#include "actors/health/alerts/problem_report.hpp"
#include "messages/access.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <format>

namespace overwatch {

void key_alerts::set(const std::string& name, const std::string* document) {
  reported_at_.reset();
  if (access_key x;
      document != nullptr && decode(*document, x) && x.expires_at && *x.expires_at - x.created_at > notice)
    expiries_[name] = *x.expires_at;
  else
    expiries_.erase(name);
}

void key_alerts::report(alert_book& alerts, timestamp now) {
  if (reported_at_ && *reported_at_ <= now && now < next_change_)
    return;
  reported_at_ = now;
  next_change_ = timestamp::max();
  std::map<std::string, std::string> problems;
  for (const auto& [name, expiry] : expiries_) {
    for (const timestamp change : {expiry - notice, expiry, expiry + notice})
      if (change > now)
        next_change_ = std::min(next_change_, change);
    if (expiry - notice <= now && now < expiry + notice)
      problems[name] = std::format("it {} at {:%F %R} UTC: give its clients a new key, then revoke this one with "
                                   "`overwatch access revoke`",
                                   now < expiry ? "expires" : "expired", expiry);
  }
  const auto has_ended = [&](const alert_record& x) { return is_key_alert(x) && !problems.contains(x.resource_id); };
  forget_problems(alerts, has_ended, "the key was revoked, or expired a week ago", now);
  for (const auto& [name, problem] : problems)
    report_problem(alerts, key_resource_type, name, {}, problem, now, health_status::degraded);
}

} // namespace overwatch
