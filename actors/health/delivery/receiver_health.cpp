#include "actors/health/delivery/receiver_health.hpp"

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/alerts/kept_alert.hpp"
#include "actors/health/alerts/problem_report.hpp"
#include "actors/seams/notification.hpp"
#include "messages/delivery.hpp"
#include "messages/monitor.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

/// The open alert of a receiver that has accepted nothing since; null: none.
const kept_alert* failure_alert_of(const alert_book& alerts, const std::string& receiver) {
  for (const auto* x : alerts.of_resource(std::string{receiver_resource_type}, receiver))
    if (x->is_open() && is_receiver_alert(x->record) && x->seen != health_status::healthy)
      return x;
  return nullptr;
}

/// An empty `problem` means that the receiver works.
void report_receiver(alert_book& alerts, const std::string& receiver, const std::string& problem, timestamp now) {
  if (problem.empty() == (failure_alert_of(alerts, receiver) == nullptr))
    return;
  report_problem(alerts, receiver_resource_type, receiver, {}, problem, now);
}

} // namespace

void receiver_health::set_receivers(const std::vector<receiver_rule>& receivers, timestamp now) {
  const auto before = std::exchange(receivers_, {});
  for (const auto& x : receivers) {
    if (x.is_paused)
      continue;
    const auto known = before.find(x.name);
    auto& one = receivers_[x.name];
    if (known != before.end() && known->second.destination == x.destination)
      one = known->second;
    else
      one.working_at = now;
    one.destination = x.destination;
  }
}

void receiver_health::accepted(alert_book& alerts, const std::string& receiver, timestamp now) {
  reset(receiver, now);
  report_receiver(alerts, receiver, {}, now);
}

void receiver_health::failed(alert_book& alerts, const std::string& receiver, const std::string& error, timestamp now) {
  const auto found = receivers_.find(receiver);
  if (found == receivers_.end() || error.empty())
    return;
  auto& x = found->second;
  x.error = cut(error, max_story_text);
  if (++x.failures >= failing_receiver_attempts) // an open alert gets the newest error
    report_problem(alerts, receiver_resource_type, receiver, {}, x.error, now);
}

void receiver_health::reset(const std::string& receiver, timestamp now) {
  if (const auto found = receivers_.find(receiver); found != receivers_.end())
    found->second = {0, {}, now, found->second.destination};
}

void receiver_health::look(alert_book& alerts, timestamp now) {
  std::set<std::string> removed;
  std::map<std::string, task_id> stalled;
  for (const auto& id : alerts.active()) {
    const auto& x = *alerts.find(id);
    if (x.is_open() && is_receiver_alert(x.record) && !receivers_.contains(x.record.resource_id))
      removed.insert(x.record.resource_id);
    for (const auto& to : x.memory.receivers)
      if (const auto known = receivers_.find(to.receiver);
          known != receivers_.end() && !to.pending.empty() &&
          now - std::max(to.pending.front().word.time, known->second.working_at) >= failing_receiver_delay)
        stalled.emplace(to.receiver, to.pending.front().task);
  }
  for (const auto& name : removed)
    alerts.forget(std::string{receiver_resource_type}, name, "the receiver is no longer configured, or is paused", now);
  for (const auto& [name, task] : stalled)
    report_receiver(alerts, name,
                    "no notification was delivered for " + std::to_string(failing_receiver_delay.count()) +
                      " minutes; `overwatch why " + to_string(task) + "` shows the reason",
                    now);
}

std::string receiver_health::error_of(const std::string& receiver) const {
  const auto found = receivers_.find(receiver);
  return found == receivers_.end() ? std::string{} : found->second.error;
}

std::vector<receiver_status> receiver_health::list(const alert_book& alerts) const {
  std::vector<receiver_status> result;
  for (const auto& [name, x] : receivers_) {
    receiver_status status{name};
    if (const auto* alert = failure_alert_of(alerts, name)) {
      status.failing_since = alert->record.started_at;
      status.error = x.error.empty() ? alert->record.message : x.error;
    }
    result.push_back(std::move(status));
  }
  return result;
}

void receiver_health::move_times(std::chrono::microseconds by) {
  for (auto& [name, x] : receivers_)
    x.working_at += by;
}

} // namespace overwatch
