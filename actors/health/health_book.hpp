#pragma once

#include "actors/health/checks/edge_book.hpp"
#include "actors/health/delivery/message_holds.hpp"
#include "actors/health/delivery/message_plan.hpp"
#include "actors/health/checks/metric_board.hpp"
#include "actors/health/delivery/notification_tasks.hpp"
#include "actors/health/checks/pushed_resources.hpp"
#include "actors/health/checks/pushed_update.hpp"
#include "actors/health/alerts/home_alerts.hpp"
#include "actors/health/alerts/repairs.hpp"
#include "actors/health/checks/resource_book.hpp"
#include "actors/health/checks/watch_plan.hpp"
#include "actors/state/log/command.hpp"

#include <utility>

namespace overwatch {

/// All that the health manager knows, and what follows from it: its parts decide, this class lets them hear of each
/// other. Without actors, clock and I/O.
class health_book {
public:
  struct options {
    std::string node; ///< where it is
    std::vector<receiver_rule> receivers;
    notification_writer write;
    std::function<task_id(timestamp)> ids;
    monitor_book::checks checks;
    std::shared_ptr<metric_board> board; ///< may be null
    timestamp started;
  };

  /// What goes into the log together: messages and repairs with the alerts that say so.
  struct entry {
    std::vector<command> commands;
    std::set<task_id> alerts;       ///< whose documents it has
    std::vector<task_id> rollbacks; ///< of repairs that did not help; to be asked for
    std::vector<task_id> unwanted;  ///< repairs that are to be cancelled unless they have started
  };

  explicit health_book(options x);
  health_book(const health_book&) = delete;
  health_book& operator=(const health_book&) = delete;

  monitor_book& monitors() { return monitors_; }
  silence_book& silences() { return silences_; }
  alert_book& alerts() { return alerts_; }
  watch_plan& plan() { return plan_; }
  schedule_alerts& schedules() { return schedules_; }
  home_alerts& homes() { return homes_; }

  /// Replaces the receivers of the options. Set them before the alerts are loaded.
  void set_receivers(std::vector<receiver_rule> receivers, timestamp now);

  /// A stored alert. False: it cannot be read.
  bool load_alert(std::string_view value, timestamp now);

  /// A stored pushed resource; load these before the alerts. False: it cannot be read.
  bool load_pushed(std::string_view value, timestamp now) { return pushed_.load(value, now); }

  /// Tasks of alerts whose end nobody has heard of.
  std::vector<task_id> unfinished_tasks() const;

  /// A node reported.
  watch_orders hear(const watch_report& x, timestamp now);

  /// An edge node joined, changed or was removed.
  void edge_changed(const std::string& name, std::optional<edge_record> x);

  /// A stored `edge_progress`; load these after the edge nodes and before the alerts. False: it cannot be read.
  bool load_edge_progress(const std::string& name, std::string_view value);

  /// Applies those status changes of the request that are new. Their effects are all in the next entry, so call it
  /// right before `take_entry`. False: that entry is full; pass the request again after it.
  bool replay(const edge_watch_request& x, timestamp now);

  /// Takes the rest of the request, after its changes. Fails with `not_found` for an unknown node.
  caf::expected<watch_orders> hear(const edge_watch_request& x, timestamp now);

  /// These three begin a round of the actors of pushed resources, and `finish_round` evaluates the alerts against its
  /// reports. See `pushed_resources`.
  pushed_resources::round advance_pushed(timestamp now);
  caf::expected<pushed_resources::round> push(std::vector<pushed_metric> metrics, timestamp now) {
    return pushed_.push(std::move(metrics), now);
  }
  caf::expected<pushed_resources::round> ping(ping_request x, timestamp now) { return pushed_.ping(std::move(x), now); }
  pushed_resources::round_result finish_round(std::vector<pushed_resources::report> reports, timestamp now);

  caf::expected<pings_reply> pings(const pings_request& x) const { return pushed_.pings(x.resource_id); }

  /// The pushed resources that changed since the last call. Call it after each round.
  pushed_update take_pushed_update() { return std::exchange(update_, {}); }

  /// The uptime samples, if they are due.
  std::vector<pushed_metric> take_uptime(timestamp now);

  /// A monitor was stored or removed. True: it had pushed resources, so `advance_pushed` is due.
  bool monitor_changed(const std::string& name, const std::optional<monitor_document>& x, timestamp now);

  /// One, or all, with what nodes say of its resources, and what nothing knows of all that it names.
  std::vector<monitor_record> list_monitors(const std::string& name) const;

  void forget_node(const std::string& node, timestamp now);

  /// A person says something of an alert.
  caf::expected<alert_record> change_alert(const change_alert_request& x, timestamp now,
                                           milliseconds lasting = default_resolve_time);

  /// The status of the receivers, and the state of these alerts at each of them.
  deliveries_reply deliveries(const std::vector<task_id>& alerts, timestamp now) const {
    return messages_.describe(alerts_, alerts, now);
  }

  /// An attempt of a task that an alert made has failed, and another one follows.
  void attempt_failed(const task_id& id, const std::string& error, timestamp now) {
    messages_.attempt_failed(alerts_, id, error, now);
  }

  /// The open alerts were repeated to a receiver. `error` is empty if it accepted them.
  void repeated(const std::string& receiver, const std::string& error, timestamp now) {
    messages_.repeated(alerts_, receiver, error, now);
  }

  /// See `message_plan::end_pause`.
  std::vector<task_id> end_pause(const std::string& receiver, timestamp now) {
    return messages_.end_pause(alerts_, receiver, now);
  }

  /// A task that an alert made has ended. `error`: why it failed.
  void task_ended(const task_id& id, bool completed, const std::string& error, timestamp now);

  /// What time and all that was heard make of it; to be called when the entry before is stored.
  entry take_entry(timestamp now);

  /// The log refused a task of the entry: it goes into the next one, without what it depends on.
  void refused(const submission& task, const failure& why, timestamp now);

  /// Does it have to be looked at soon?
  bool is_busy() const {
    return !alerts_.active().empty() || alerts_.has_changed() || !again_.empty() || schedules_.has_changed() ||
           !changed_edges_.empty() || !removed_edges_.empty() || pushed_.has_changes();
  }

  /// True while changes that a push waits for are in no entry.
  bool has_unwritten() const { return alerts_.has_changed() || pushed_.has_essential_changes(); }

  /// When the next heartbeat, uptime sample or notification is due.
  timestamp next_deadline() const {
    return std::min({pushed_.next().value_or(uptime_at_), uptime_at_, messages_.next_due()});
  }

  void move_times(std::chrono::microseconds by);

private:
  struct edge_usage {
    size_t metrics = 0;
    size_t alerts = 0; // that are open
  };

  resource_terms terms_of(const resource_state& x) const;
  std::vector<resource_state> resources_of(const monitor_record& x) const;
  void take(resource_state x, timestamp now);
  void add_pushed_readings(resource_state& x) const;
  void take_pushed(resource_state& x, timestamp now);
  void evaluate(const resource_state& x, bool pushed, timestamp now, std::string output = {});
  bool is_checked(const resource_book::key& x) const;
  bool has_blind_sibling(const resource_state& x) const;
  bool is_gone(const resource_state& x, timestamp now) const;
  void review_resources(timestamp now);
  bool is_unobserved(const kept_alert& x) const;
  bool begin_pass(timestamp now);
  void add_documents(entry& x, std::set<task_id> first);
  void forget(const resource_book::key& x, const std::string& why, timestamp now);
  void show_open_alerts() const;
  void show_load(const watch_report& x) const;
  void show_nodes();
  bool is_known_to_be_away(const std::string& node) const;
  void see_node(const std::string& node, timestamp now);

  // In health_book_edges.cpp.
  void forget_removed_edges(timestamp now);
  void stage_progress(const std::string& name);
  void add_edge_documents(entry& x, std::set<task_id>& first);
  bool has_room_for_edges() const;
  void apply_change(edge_book::node& node, const edge_status_change& x, timestamp now);
  void settle_debt(const kept_alert& x, bool is_late, timestamp time);
  void take_current(edge_book::node& node, const watch_report& x, uint64_t orders, timestamp now);
  edge_usage usage_of_edge(const std::string& name) const;
  bool admit(const edge_book::node& node, resource_state& x, const edge_usage& usage) const;
  void evaluate_on_edge(const resource_state& x, edge_usage& usage, timestamp time);
  bool lose_on_edge(const edge_book::node& node, const resource_book::key& x, timestamp time);
  void see_edge(edge_book::node& node, timestamp now);
  void see_edge_metric(const std::string& name, metric_reading x, timestamp now);
  void see_absence(const edge_book::node& node, std::optional<timestamp> since, timestamp now);
  void see_dropped(edge_book::node& node, timestamp now);
  void see_conditions(const edge_record& x, timestamp now);
  void look_at_edges(timestamp now);
  bool is_stale(const kept_alert& x, timestamp now) const;

  options options_;
  monitor_book monitors_;
  silence_book silences_;
  watch_plan plan_;
  edge_book edges_;
  resource_book resources_;
  pushed_resources pushed_;
  alert_book alerts_;
  schedule_alerts schedules_;
  home_alerts homes_;
  message_holds holds_;
  message_plan messages_;
  notification_tasks tasks_;
  repairs repairs_;
  std::vector<submission> again_; // that were refused
  pushed_update update_;          // for `take_pushed_update`
  timestamp passed_at_;           // over all active alerts
  timestamp uptime_at_;
  std::set<std::string> away_nodes_; // the board has none of their values

  std::set<std::string> removed_edges_;                               // whose resources and alerts are still there
  std::set<std::string> changed_edges_;                               // whose documents are out of date
  std::map<std::string, std::optional<std::string>> staged_progress_; // for the next entry; none: delete it
  std::set<task_id> staged_alerts_;                                   // that must be in the same entry
  size_t staged_bytes_ = 0;
  timestamp edges_passed_at_;
};

} // namespace overwatch
