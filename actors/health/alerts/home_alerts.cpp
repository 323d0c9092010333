#include "actors/health/alerts/home_alerts.hpp"

#include "actors/health/alerts/problem_report.hpp"

#include <utility>

namespace overwatch {

namespace {

std::string describe_unchecked(const std::set<std::string>& monitors) {
  const auto others = monitors.size() > 1 ? " and " + std::to_string(monitors.size() - 1) + " more" : std::string{};
  return "the server was removed, so nothing checks the monitor " + *monitors.begin() + others +
         ": save each again for another server, or remove it; `overwatch monitors` shows them without data";
}

} // namespace

void home_alerts::set_monitor(const std::string& name, const std::string& home) {
  if (const auto before = home_of_.extract(name)) {
    auto& monitors = monitors_of_.at(before.mapped());
    monitors.erase(name);
    if (monitors.empty())
      monitors_of_.erase(before.mapped());
    has_changed_ = has_changed_ || removed_.count(before.mapped()) > 0;
  }
  if (home.empty())
    return;
  home_of_[name] = home;
  monitors_of_[home].insert(name);
  has_changed_ = has_changed_ || removed_.count(home) > 0;
}

void home_alerts::set_removed(const std::string& server, bool is_removed) {
  const auto has_changed = is_removed ? removed_.insert(server).second : removed_.erase(server) > 0;
  has_changed_ = has_changed_ || has_changed;
}

void home_alerts::report(alert_book& alerts, timestamp now) {
  if (!std::exchange(has_changed_, false))
    return;
  const auto has_ended = [this](const alert_record& x) {
    return is_home_alert(x) && (removed_.count(x.resource_id) == 0 || monitors_of_.count(x.resource_id) == 0);
  };
  forget_problems(alerts, has_ended, "no monitor depends on the removed server any more", now);
  for (const auto& server : removed_)
    if (const auto found = monitors_of_.find(server); found != monitors_of_.end())
      report_problem(alerts, home_resource_type, server, {}, describe_unchecked(found->second), now);
}

} // namespace overwatch
