#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/kept_alert.hpp"
#include "actors/seams/notification.hpp"
#include "messages/delivery.hpp"
#include "messages/task_id.hpp"
#include "messages/time.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Compares what each receiver has accepted with the alerts and their mutes. A notification about a group (a node, or a
/// resource) is due when they differ:
/// - after `group_wait`, so that what fails or recovers together is sent together; an escalation waits less,
/// - for a new alert or a lower severity, not within `group_interval` of the group's last notification,
/// - after a failed notification, with exponential backoff,
/// - for an alert that stays open, after `repeat`.
///
/// A notification that is due also takes the changes of all other groups that wait for the same receiver.
namespace overwatch {

/// Something that other alerts depend on is down, or was down at their last check.
struct dependency_outage {
  std::vector<task_id> alerts;       ///< that report it; never empty
  std::optional<timestamp> ended_at; ///< none: it continues
};

/// What may suppress the notifications of an alert, apart from its acknowledgement.
struct alert_mutes {
  std::vector<const dependency_outage*> outages; ///< each applies only to the receivers that are notified of it
  std::string silence;                           ///< `silence NAME`; empty: none
  std::string repair;                            ///< `repair TASK`; empty: none
  bool is_replaying = false;                     ///< its edge node is still delivering older status changes
};

/// When a receiver was last notified of an open alert, by receiver and group.
using last_notifications = std::map<std::pair<std::string, std::string>, timestamp>;

/// The input of `reconcile`. The pointers are never null, and the functions have no side effects.
struct delivery_facts {
  const std::vector<receiver_rule>* receivers = nullptr;
  const alert_book* alerts = nullptr;
  const last_notifications* last = nullptr;
  std::function<alert_mutes(const kept_alert&)> mutes_of;
  std::function<bool(const receiver_rule&, const alert_record&)> is_selected;
  timestamp leading_since;
  timestamp now;
};

struct planned_notification {
  const receiver_rule* to = nullptr;
  std::string group;
  std::string_view reason;
  std::vector<task_id> alerts; ///< never empty
};

struct delivery_plan {
  using pair = std::pair<task_id, std::string>;

  std::vector<planned_notification> notifications;
  timestamp next = timestamp::max(); ///< when another notification is due, unless the facts change
  std::vector<pair> toggled;         ///< alerts and receivers whose mute has begun or ended
  std::vector<pair> held_by;         ///< alerts whose `held_by` is out of date, with its new value
  std::vector<pair> abandoned;       ///< resolved alerts, and receivers that have rejected them for too long
  std::vector<task_id> forgiven;     ///< resolved alerts whose `owed` names no receiver that wants them
};

/// Plans notifications about at most `most_alerts` alerts in total. Changes nothing.
delivery_plan reconcile(const delivery_facts& facts, size_t most_alerts);

/// The state of each alert at each receiver, by the same rules. Unknown alerts are left out.
std::vector<alert_deliveries> describe_deliveries(const delivery_facts& facts, const std::vector<task_id>& alerts);

/// A receiver with this many undelivered notifications gets at most one more per `backlog_interval`. Its changes merge
/// meanwhile, so the end of its outage does not release a flood.
inline constexpr size_t notification_backlog = 3;
inline constexpr auto backlog_interval = std::chrono::minutes{10};

/// The backoff after a rejected notification doubles between these two.
inline constexpr milliseconds first_resend_pause{5'000};
inline constexpr milliseconds longest_resend_pause{300'000};

/// One task is retried for this long, and a rejected resolution is sent again for this long.
inline constexpr auto keep_telling_for = std::chrono::hours{24};

/// A new leader waits at most this long for a current check before it notifies of a stored alert.
inline constexpr auto first_check_patience = std::chrono::seconds{60};

} // namespace overwatch
