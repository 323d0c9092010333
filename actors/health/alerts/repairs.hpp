#pragma once

#include "actors/health/delivery/message_holds.hpp"
#include "actors/interfaces/edge_watch.hpp"

namespace overwatch {

/// What is done about bad resources before a person is called: a task, whose effect is judged some time after its end.
/// If it did not help, what it changed is put back where that can be, and it is tried again, as often in an hour as the
/// monitor allows. A resource has one repair at a time. It runs on the node that saw the failure, and never for a
/// warning, during a silence or while the monitor is paused.
class repairs {
public:
  struct actions {
    std::vector<submission> tasks;
    std::set<task_id> alerts;       ///< that say so
    std::vector<task_id> rollbacks; ///< completed tasks that did not help
    std::vector<task_id> unwanted;  ///< unfinished tasks that must not start now
  };

  repairs(const monitor_book& monitors, const silence_book& silences, const message_holds& holds,
          std::function<task_id(timestamp)> ids)
    : monitors_{monitors}, silences_{silences}, holds_{holds}, ids_{std::move(ids)} {}

  /// What is due; from here on it counts as begun.
  /// No repair is begun or evaluated for alerts for which `is_left_alone` holds. Where `is_unobserved` holds, nobody
  /// knows whether the failure lasts, so none is begun and a queued one is unwanted.
  actions take_due(alert_book& alerts, timestamp now, const alert_filter& is_left_alone = {},
                   const alert_filter& is_unobserved = {}) const;

  /// Whether a repair of this alert that has not started yet may start.
  bool may_start(const kept_alert& x, timestamp now) const { return !x.node_changed && is_wanted(x, now); }

  /// Records what an edge node did at `time`. Ignored unless it is about an open alert that this node may repair.
  void take_from_edge(alert_book& alerts, const std::string& node, const edge_repair_step& x, timestamp time) const;

  /// One of `unwanted` was cancelled before it started. It does not count as a repair.
  static void withdrawn(alert_book& alerts, const task_id& task, timestamp now);

private:
  bool is_wanted(const kept_alert& x, timestamp now) const;
  void judge(alert_book& alerts, const task_id& id, const monitor_definition& monitor, timestamp now,
             actions& out) const;
  bool may_begin(const alert_book& alerts, const kept_alert& x, timestamp now) const;
  void begin(alert_book& alerts, const task_id& id, const monitor_definition& monitor, timestamp now,
             actions& out) const;

  const monitor_book& monitors_;
  const silence_book& silences_;
  const message_holds& holds_;
  std::function<task_id(timestamp)> ids_;
};

} // namespace overwatch
