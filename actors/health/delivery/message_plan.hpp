#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/delivery/alert_routing.hpp"
#include "actors/health/delivery/receiver_health.hpp"
#include "actors/health/delivery/reconcile.hpp"
#include "actors/health/delivery/message_holds.hpp"
#include "actors/seams/notification.hpp"

namespace overwatch {

/// Collects the facts for `reconcile`, and records its plan and the outcomes of notifications in the alerts.
class message_plan {
public:
  struct message {
    notification what;
    std::vector<std::pair<task_id, alert_word>> words; ///< what it reports about each alert; never empty
  };

  /// The references must outlive the plan. `is_replaying` selects the alerts of edge nodes that deliver a backlog.
  message_plan(const std::vector<receiver_rule>& receivers, alert_routing routing, const message_holds& holds,
               std::function<bool(const kept_alert&, timestamp)> is_replaying, timestamp started)
    : receivers_{receivers}, routing_{routing}, holds_{holds},
      is_replaying_{std::move(is_replaying)}, health_{receivers, started}, started_{started} {}

  /// A stored alert.
  void load(const kept_alert& x);

  /// Call it after the receivers have changed.
  void receivers_changed(const std::vector<receiver_rule>& before, timestamp now);

  /// Forgets what receivers have accepted that were removed or have a new destination. Returns their unfinished tasks
  /// and those of paused receivers, which are to be cancelled no later than the changes of `alerts` are stored.
  std::set<task_id> take_obsolete(alert_book& alerts, timestamp now);

  /// The notifications that are due, about at most `most_alerts` alerts. Pass each to `notification_tasks::make`.
  std::vector<message> take_due(alert_book& alerts, timestamp now, size_t most_alerts);

  /// When the next notification is due, as of the last `take_due`.
  timestamp next_due() const { return next_; }

  /// An attempt of a task failed, and another follows. Tasks that are not pending notifications are ignored.
  void attempt_failed(alert_book& alerts, const task_id& task, const std::string& error, timestamp now);

  /// Likewise for the end of a task. `error` is empty if it completed or was cancelled.
  void task_ended(alert_book& alerts, const task_id& task, bool completed, const std::string& error, timestamp now);

  /// The outcome of a repetition, which is not a task. A success does not count while the receiver has still to accept
  /// a notification, because it would hide that notification's failures.
  void repeated(alert_book& alerts, const std::string& receiver, const std::string& error, timestamp now);

  /// Ends the pause of a receiver, or with an empty name those of all. Returns the tasks to cancel, newest first: the
  /// notifications of each receiver that waits for a retry. New ones replace them as soon as they have ended.
  std::vector<task_id> end_pause(alert_book& alerts, const std::string& receiver, timestamp now);

  /// A user has resolved the alert about this receiver.
  void forget_failures(const std::string& receiver, timestamp now) { health_.reset(receiver, now); }

  deliveries_reply describe(const alert_book& alerts, const std::vector<task_id>& ids, timestamp now) const;

  void move_times(std::chrono::microseconds by);

private:
  delivery_facts facts(const alert_book& alerts, timestamp now) const;
  message make_message(const planned_notification& x, alert_book& alerts, timestamp now);
  void forget_old_calls(timestamp now);

  const std::vector<receiver_rule>& receivers_;
  alert_routing routing_;
  const message_holds& holds_;
  std::function<bool(const kept_alert&, timestamp)> is_replaying_;
  receiver_health health_;
  last_notifications last_;
  std::set<task_id> retrying_; // pending notifications with a failed attempt
  std::set<task_id> replaced_; // pending notifications that `end_pause` has returned
  timestamp started_;
  timestamp next_ = timestamp::max();
};

} // namespace overwatch
