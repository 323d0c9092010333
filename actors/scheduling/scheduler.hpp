#pragma once

#include "actors/scheduling/scheduler_options.hpp"
#include "actors/interfaces/actors.hpp"
#include "actors/scheduling/leadership.hpp"
#include "actors/scheduling/proposals.hpp"
#include "actors/scheduling/remote_parents.hpp"
#include "actors/scheduling/slot_demands.hpp"
#include "actors/scheduling/waiting_tasks.hpp"

#include <caf/actor_clock.hpp>

#include <random>

namespace overwatch {

class child_survey;

/// Decides which task runs next and where, and proposes all that clients and pools want to change.
///
/// Owns: who is there (`fleet`), and while its partition leads here all that follows from that (`leadership`). Their
/// parts decide; the scheduler asks, tells and connects them. Talks to its replica (proposals; applied entries come
/// back), to pools of all nodes (offers, assignments, outcomes; see `execution.hpp`), to their snapshotters and slot
/// keepers, and to the event hub (live progress).
class scheduler_state {
public:
  static inline const char* name = "scheduler";
  /// The additional message carries the event hub after its restart.
  using interface = scheduler_interface;
  using pointer = interface::stateful_pointer<scheduler_state>;

  void set_up(pointer self, scheduler_options options, event_hub_actor events);
  void set_events(event_hub_actor events) { events_ = std::move(events); }

  // One method per message; see `scheduler_actor`.
  caf::result<propose_reply> propose(propose_request& x);
  caf::result<why_reply> why(const why_request& x);
  caf::result<task_record> roll_back(const rollback_request& x);
  resources_reply resources() const { return fleet_.resources(); }
  scheduler_status status(const scheduler_status_request& x = {}) const;
  retention_terms terms_of_retention();
  type_health_reply find_stalls();
  caf::result<scheduler_status> settle();
  void take_role(const role_report& x, replica_actor replica);
  void take_formats(const format_report& x);
  void applied(const applied_entry& entry);
  void offer(const pool_offer& x, const pool_actor& pool, const std::vector<std::string>& subsystems = {},
             const worker_capacity& capacity = {});
  void offer(const edge_offer& x, const pool_actor& session);
  caf::result<edge_receipt> take_delivery(edge_delivery& x);
  void set_capacity(const node_capacity& x);
  void set_snapshotter(const snapshotter_offer& x);
  void set_share(const slot_share& x, const caf::strong_actor_ptr& keeper);
  void lease(lease_request& x, const caf::strong_actor_ptr& from, bool begins);
  void finish(outcome_batch& x, const caf::strong_actor_ptr& from);
  caf::result<output_reply> take_output(output_batch& x, const caf::strong_actor_ptr& from);
  caf::result<worker_report_reply> take_report(worker_report& x);
  void progress(progress_batch& x);
  void set_disk(const disk_report& x);
  void cancel_running();
  void leave() { leaving_ = refuses_writes_ = true; }
  uint64_t pause();
  caf::result<bool> confirm_departure(const caf::strong_actor_ptr& pool);

  void take_custody_report(custody_report& x, const caf::strong_actor_ptr& from);
  void accept_writes();
  void send_gathered();
  void time_comes(uint64_t alarm);
  void parents_due(uint64_t alarm);
  void down(const caf::actor_addr& source);
  void watch();

private:
  static constexpr std::chrono::seconds page_timeout{60}; // of what replicas and snapshotters read

  using propose_promise = caf::typed_response_promise<propose_reply>;

  /// Asks; the answer is heard while this leadership lasts.
  template <class Reply, class Handle, class Request>
  void ask(const Handle& whom, caf::timespan limit, Request x, std::function<void(Reply&)> then,
           std::function<void(const caf::error&)> failed = {});

  leadership::links make_links();
  bool has_loaded() const { return lead_ && lead_->running.loaded(); }
  void load_running(const role_report& x);

  // The log.
  void enter(propose_request&& x, propose_promise promise);
  void enter_early();
  void schedule_send();
  void react(const task_change& change, uint64_t index, timestamp time);
  void settle_commands(const applied_entry& entry);
  void use_setting(const std::string& key, const std::string& value);
  void resize(const fleet::pool& pool);
  bool is_stopped() const;
  void answer_settled();
  void continue_work();

  // What waits.
  template <class Page, class Request>
  void load_page(const Request& wanted, std::function<void()> then);
  void load_pages();
  void let_go();
  void set_alarm();
  void miss_deadline(const task_id& id);
  void promote_due_tasks();
  void ask_for_parents();
  void load_parents();

  // What runs.
  standstill still() const;
  void agree(fleet::pool& pool, const pool_offer& x);
  void settle_stale(const attempt_outcome& x, const fleet::address& who);
  void apply_report(worker_report& x, caf::typed_response_promise<worker_report_reply> promise);
  void propose_output(std::vector<output_command> chunks, proposals::answer done);
  void end_attempts(attempts::outcomes x);
  void end_attempt(attempt_outcome x);
  void finish_attempt(const attempt_outcome& x, rollback_status rollback, std::string message);
  void remove_pool(const fleet::address& who);
  void load_removals(const std::string& after = {});
  void use_node_document(const std::string& name, const std::string* value);
  void follow_server_name();
  void report_demand();
  bool must_watch() const;
  void arm_watch();
  void explain_with_limits(const task_record& task, std::vector<limit_record> known,
                           caf::typed_response_promise<why_reply> promise);
  void explain_children(const std::shared_ptr<child_survey>& survey, uint32_t after, why_reply reply,
                        caf::typed_response_promise<why_reply> promise);
  void explain_to(const task_record& task, std::vector<limit_record> limits,
                  caf::typed_response_promise<why_reply> promise);

  // Edge nodes.
  void apply_delivery(edge_delivery& x, caf::typed_response_promise<edge_receipt> promise);
  void set_removed(const std::string& node, bool removed);
  void park_stranded();
  void park_paused();
  void release_parked(const std::string& node);
  void await_parked(const std::string& node);
  std::vector<std::string> take_returned_nodes();

  // Absent nodes.
  node_presence presence_of(const std::string& name);
  void end_absence(const std::string& node);
  void hold_node(const std::string& node, hold_cause cause, const task_id& owner, bool is_held);

  // The clock.
  void look_at_clock();
  void correct_clock(const clock_step& step);
  void use_clock(const clock_record& x);
  void load_times();

  pointer self_ = nullptr;
  scheduler_options options_;
  event_hub_actor events_;
  std::mt19937_64 random_;
  clock_watch watch_clock_;
  fleet fleet_;
  std::optional<leadership> lead_; // none: another node leads
  std::map<std::string, std::string> settings_;
  uint32_t format_ = oldest_served_format;
  bool leaving_ = false;        // the node stops, so nothing starts
  bool refuses_writes_ = false; // while it transfers its leadership, and just before it closes
  disk_state disk_ = disk_state::ok;

  // They go on over leaderships, so that what comes late is told from what is new.
  uint64_t last_leadership_ = 0;
  uint64_t last_proposal_ = 0;
  uint64_t last_alarm_ = 0;
  uint64_t last_demand_ = 0;

  // Messages to itself that are on their way.
  bool send_scheduled_ = false;
  bool watching_ = false;

  std::multimap<uint64_t, std::function<void()>> settling_; // replies, by the last proposal that they wait for
  std::vector<std::function<void()>> early_;                // requests that need a format that the log gets in a moment
};

scheduler_state::interface::behavior_type scheduler(scheduler_state::pointer self, scheduler_options options,
                                                    event_hub_actor events);

} // namespace overwatch
