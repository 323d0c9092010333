#include "actors/health/alerts/home_alerts.hpp"

#include "actors/health/alerts/problem_report.hpp"

#include <utility>

namespace overwatch {

void home_alerts::set_monitor(const std::string& name, const std::string& server, bool is_home) {
  if (const auto before = place_of_.extract(name)) {
    auto& monitors = monitors_at_.at(before.mapped());
    monitors.erase(name);
    if (monitors.empty())
      monitors_at_.erase(before.mapped());
    has_changed_ = has_changed_ || is_home_gone(before.mapped().first);
  }
  if (server.empty())
    return;
  place_of_[name] = {server, is_home};
  monitors_at_[{server, is_home}].insert(name);
  has_changed_ = has_changed_ || is_home_gone(server);
}

void home_alerts::set_removed(const std::string& server, bool is_removed) {
  const auto has_changed = is_removed ? removed_.insert(server).second : removed_.erase(server) > 0;
  has_changed_ = has_changed_ || has_changed;
}

void home_alerts::set_absent(std::set<std::string> homes) {
  absent_ = std::move(homes);
  knows_members_ = has_changed_ = true;
}

// Empty if the server leaves no monitor unchecked.
std::string home_alerts::describe_unchecked(const std::string& server) const {
  size_t count = 0;
  std::string example;
  for (const auto is_home : {false, true})
    if (const auto found = monitors_at_.find({server, is_home});
        found != monitors_at_.end() && (is_home ? is_home_gone(server) : is_removed(server))) {
      count += found->second.size();
      example = *found->second.begin();
    }
  if (count == 0)
    return {};
  return std::string{is_removed(server) ? "the server was removed" : "the server is not a member of the cluster"} +
         ", so nothing checks the monitor " + example +
         (count > 1 ? " and " + std::to_string(count - 1) + " more" : "") +
         ": save each again for another server, or remove it; `overwatch monitors` shows them without data";
}

void home_alerts::report(alert_book& alerts, timestamp now) {
  if (!knows_members_ || !std::exchange(has_changed_, false))
    return;
  const auto has_ended = [this](const alert_record& x) {
    return is_home_alert(x) && describe_unchecked(x.resource_id).empty();
  };
  forget_problems(alerts, has_ended, "the server has joined, or no monitor depends on it any more", now);
  for (const auto* servers : {&removed_, &absent_})
    for (const auto& server : *servers)
      if (const auto problem = describe_unchecked(server); !problem.empty())
        report_problem(alerts, home_resource_type, server, {}, problem, now);
}

} // namespace overwatch
