#pragma once

#include "actors/health/alerts/key_alerts.hpp"
#include "actors/health/alerts/rule_alerts.hpp"
#include "actors/health/health_manager_options.hpp"
#include "actors/automation/document_changes.hpp"
#include "actors/automation/node_records.hpp"
#include "actors/health/health_book.hpp"
#include "actors/health/checks/ping_tokens.hpp"
#include "actors/health/alerts/unreadable_documents.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "config/monitors/monitor_home.hpp"

#include <caf/typed_response_promise.hpp>

#include <deque>
#include <variant>

namespace overwatch {

using health_manager_interface = health_manager_actor::extend<caf::reacts_to<pushed_resources::report>>;

/// Owns monitors, pushed resources, alerts, silences and managed receivers. `health_book` decides; this actor brings in
/// what nodes, people and the log say, and brings what was decided into the log: one entry at a time, again until it is
/// there. An entry has the tasks that tell people and repair together with the alerts that say so, so a crash loses
/// neither and doubles nothing.
///
/// Supervises one actor for each pushed resource, which evaluates its thresholds and its deadline.
///
/// Talks to the scheduler (proposals) and the replica (documents, ended tasks) of the control partition.
class health_manager_state {
public:
  static inline const char* name = "health_manager";
  using pointer = health_manager_interface::stateful_pointer<health_manager_state>;

  void set_up(pointer self, health_manager_options options, scheduler_actor scheduler, replica_actor replica);

  caf::result<monitors_reply> monitors(const monitors_request& x);
  caf::result<monitor_record> put(const put_monitor_request& request);
  caf::result<monitor_record> remove(const remove_monitor_request& request);
  using push_or_ping = std::variant<push_metrics_request, ping_request>;
  caf::result<resources_state_reply> push(push_or_ping x);
  caf::result<resources_state_reply> flush();
  caf::result<pings_reply> pings(const pings_request& x);
  void take(pushed_resources::report& x);
  void resource_down(const caf::down_msg& x);
  watch_orders hear(const watch_report& x);
  caf::result<watch_orders> hear(edge_watch_request& x);
  caf::result<alert_page> alerts(const alerts_request& x);
  caf::result<alert_record> alert(const alert_request& x);
  caf::result<alert_record> change(const change_alert_request& x, milliseconds lasting = default_resolve_time);
  caf::result<alert_record> resolve(const resolve_alert_request& x);
  caf::result<deliveries_reply> deliveries(const deliveries_request& x);
  caf::result<deliveries_reply> repeated(const report_repetition_request& x);
  caf::result<deliveries_reply> retry_deliveries(const retry_deliveries_request& x);
  caf::result<receivers_reply> receivers(const receivers_request& x);
  caf::result<put_receiver_reply> put(const put_receiver_request& x);
  caf::result<receiver_record> remove(const remove_receiver_request& x);
  caf::result<silences_reply> silences();
  caf::result<silence_record> put(put_silence_request request);
  caf::result<silence_record> remove(const remove_silence_request& request);
  void applied(const applied_entry& entry);
  void tick(uint64_t generation);

private:
  using alert_promise = caf::typed_response_promise<alert_record>;
  using push_promise = caf::typed_response_promise<resources_state_reply>;
  using orders_promise = caf::typed_response_promise<watch_orders>;

  document_changes make_changes(document_kind kind);
  void load();
  void load_kinds(std::vector<document_kind> kinds);
  void load_later();
  void take(document_kind kind, const std::string& name, const std::string* value);
  void take_server_record(const std::string& name, const std::string* value);
  void set_readable(document_kind kind, const std::string& name, bool readable);
  void ask_for_tasks(const std::vector<task_id>& ids);
  void learn(const std::map<std::string, std::string>& settings);
  failure check_task(const submission& x) const;
  failure not_loaded() const;

  /// Calls `change(x, promise)` when the monitor or silence is idle and the condition in `x.name`, if any, is met.
  template <class Reply, class Request, class Change>
  caf::result<Reply> enqueue(Request x, Change change);
  caf::expected<monitor_document> document_of(put_monitor_request x);
  void choose_home(put_monitor_request& x);
  void ask_for_members();
  void review_homes();
  void store_home(const std::string& name, const monitor_home& home);
  void add_missing_ping_tokens();
  void store_nodes();
  void remove_old_silences(timestamp now);
  void begin_round();
  void send_orders(pushed_resources::round x);
  void finish_round();
  void tell_watcher(std::vector<pushed_metric> samples);
  void withdraw(const task_id& repair);
  timestamp corrected_now();
  void discount_pause(timestamp now);
  void look_soon();
  void look();
  void write();
  void written(const document_changes::results& x);
  void answer_pushes();
  void ask_for_labels();
  void ask_for_late_runs(timestamp now);
  void replay_edges(timestamp now);
  void answer_edges(const caf::error& fault = {});
  void wake_in(milliseconds delay);

  // In health_manager_receivers.cpp.
  /// Calls `change(promise)` when the receiver is idle.
  template <class Reply, class Change>
  caf::result<Reply> change_receiver(const std::string& name, Change change);
  template <class Reply>
  void store_receiver(const std::string& name, std::optional<std::string> value, Reply reply,
                      caf::typed_response_promise<Reply> promise);
  bool take_receiver(const std::string& name, const std::string* value);

  pointer self_ = nullptr;
  health_manager_options options_;
  scheduler_actor scheduler_;
  replica_actor replica_;
  task_id_generator ids_{1};
  std::set<std::string> declared_types_;
  std::optional<health_book> book_;
  std::optional<document_changes> monitor_changes_;
  std::optional<document_changes> silence_changes_;
  std::optional<document_changes> receiver_changes_;
  std::optional<receiver_book> receivers_;
  node_records servers_;
  std::set<std::string> stored_nodes_;
  std::set<std::string> members_; ///< of the control partition
  unreadable_documents unreadable_;
  rule_alerts rule_alerts_;
  key_alerts key_alerts_;
  std::optional<uint64_t> tokens_revision_; ///< of the monitors, when all heartbeats had a ping token
  std::set<task_id> withdrawing_;           ///< repairs
  std::vector<task_id> unanswered_;         ///< tasks of an earlier leader whose state has to be requested again
  bool asks_for_members_ = false;
  bool has_reviewed_homes_ = false; ///< for `members_`; the resulting changes are stored or on their way
  bool loaded_ = false;

  resource_supervisor<pushed_resources::key, pushed_resource> resources_;
  std::deque<std::pair<push_or_ping, push_promise>> waiting_pushes_; ///< for the documents, or for a round
  std::vector<pushed_resources::report> reports_;                    ///< of the current round
  std::optional<push_promise> round_push_;                           ///< that the current round evaluates
  bool round_changes_terms_ = false;

  struct answer {
    alert_record record;
    alert_promise promise;
  };
  std::multimap<task_id, answer> waiting_; ///< for an entry with their alert
  health_book::entry entry_;               ///< on its way into the log; without commands: none
  std::vector<answer> answers_;            ///< when it is there
  struct push_answer {
    resources_state_reply reply;
    push_promise promise;
  };
  std::vector<push_answer> pushes_;                                   ///< whose essential changes are in no entry yet
  std::vector<push_answer> stored_pushes_;                            ///< when the entry is there
  bool writing_ = false;                                              ///< else it failed, and is tried again
  std::deque<std::pair<edge_watch_request, orders_promise>> replays_; ///< whose changes are in no entry yet
  std::vector<std::pair<caf::expected<watch_orders>, orders_promise>> replayed_; ///< when the entry is there
  clock_watch::steady_time labels_at_; ///< when the labels of the servers are read again
  clock_watch watch_clock_;
  std::optional<clock_watch::steady_time> looked_at_;
  std::optional<clock_watch::steady_time> wakes_at_;
  uint64_t generation_ = 0; ///< of the running timer
};

/// `scheduler` and `replica`: of the control partition.
health_manager_interface::behavior_type health_manager(health_manager_state::pointer self,
                                                       health_manager_options options, scheduler_actor scheduler,
                                                       replica_actor replica);

inline constexpr size_t max_waiting_health_changes = 100; ///< of one monitor or silence
inline constexpr size_t max_waiting_replays = max_edge_nodes;
inline constexpr size_t max_waiting_pushes = 1'000; ///< that are not evaluated yet

} // namespace overwatch
