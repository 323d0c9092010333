#pragma once

#include "actors/execution/custody_record.hpp"
#include "actors/execution/pool_options.hpp"
#include "actors/execution/leader_view.hpp"
#include "actors/execution/lease_table.hpp"
#include "actors/execution/output_queue.hpp"
#include "actors/execution/running_attempt.hpp"
#include "actors/execution/running_limit.hpp"
#include "actors/execution/unsettled_outcomes.hpp"
#include "actors/execution/waiting_attempts.hpp"
#include "actors/interfaces/actors.hpp"

#include <caf/actor_clock.hpp>

#include <unordered_map>

namespace overwatch {

/// For people: whose tasks a pool takes. Empty: of all.
std::string describe_subsystems(const std::vector<std::string>& subsystems);

/// The workers of one task type on one node: runs what schedulers assign, watches timeouts and deadlines,
/// passes on what handlers report, and stops them. Keeps all output until it is in the Raft log, and every outcome
/// until it is settled.
///
/// Never runs more attempts than it has slots, nor, with the other pools, more than its node may: what is sent above
/// that waits. Only attached workers are given all at once: their sessions let them claim no more than they have slots.
///
/// The scheduler of a partition may be on any node, and is another one after a change of leader: it is told all that
/// the pool holds of its partition. Without one in sight attempts go on, but for those that must not run twice at a
/// time: they hold an exclusive name, a concurrency key or a snapshot scope, begin with a lease of the scheduler, and
/// are stopped when it runs out, before somebody else may have it. Those that have gates begin only when the scheduler
/// has just looked at these again.
///
/// An attached worker's attempt waits for a whole lease if its pool has gone. So that no assignment is in transit then,
/// such a pool ends its drain only once each leader has confirmed its departure, or after `settle_limit`.
///
/// Owns its workers. One that ignores a stop keeps its thread, but not its slot: it is fenced off, counted as
/// abandoned, and forgotten when it comes back. A pool that dies loses its attempts; the scheduler sees that.
class pool_state {
public:
  static inline const char* name = "pool";
  /// Its messages, and what only its node says to it.
  using interface = pool_interface;
  using pointer = interface::stateful_pointer<pool_state>;

  /// A pool that dies tells its handlers to stop: their attempts are lost and will be started again.
  ~pool_state();

  void set_up(pointer self, pool_options options, journal_actor journal);

  // One method per message; see `pool_actor`.
  void hear(assignment_batch& x, const caf::strong_actor_ptr& sender);
  void stop(const stop_attempt& x);
  void set_deadline(const deadline_change& x);
  void take_notice(const custody_notice& x) { leaders_[x.partition].custody.confirm(x.epoch); }
  void take_outcomes(attempts_done& x);
  void resize(uint32_t slots);
  void configure(uint32_t slots, bool follows_node_limit);
  void share_slots(slot_keeper_actor keeper);
  void take_place();
  void join(const leader_in_sight& what);
  void take_leases(const lease_grant& x);
  caf::result<drain_reply> drain(const drain_request& x);
  void exempt_from_drain(const std::vector<task_id>& ids);
  pool_status status() const;
  workers_reply workers() const;
  void tick(uint64_t generation);
  void actor_down(const caf::actor_addr& source); ///< a worker or a scheduler

private:
  using time_point = caf::actor_clock::time_point;
  using running_map = std::unordered_map<task_id, running_attempt>;

  // The scheduler of one partition.
  struct leader {
    scheduler_actor handle; // null: none is in sight
    leader_view view;
    custody_record custody;
    bool owes_report = false; // its next offer answers a question
    output_queue output;
    uint64_t output_request = 0; // number of the one in flight; 0: none
  };

  struct worker_entry {
    worker_actor handle;
    std::vector<task_id> tasks; // empty: idle
    bool abandoned = false;
    bool retired = false; // gets no more work, and goes when its outcomes are settled
    size_t unsettled = 0; // outcomes that it wants to hear of
    uint64_t completed = 0;
    uint64_t failed = 0;
  };

  // An attempt whose snapshot is being captured.
  struct capture {
    assignment what;
    cancellation::cause stop = cancellation::cause::none;
  };

  const std::string& own_name() const { return options_.name.empty() ? options_.task_type : options_.name; }
  void offer(partition_id partition, leader& to);
  void offer_to_all();
  void tell_keeper();
  /// A gate that has closed since the attempt was assigned keeps it from beginning.
  static bool has_gates(const assignment& what) { return !what.task.spec->required_gates.empty(); }
  bool may_begin(const assignment& what) const;
  time_point begin_by(const assignment& what) const { return leases_.valid_until(what, has_gates(what)); }
  void pass_lease(const running_attempt& x);
  void ask_for_leases(partition_id partition, leader& to, time_point time);
  void watch_leaders(time_point time);
  void settle(const std::vector<settled_outcome>& outcomes);
  bool may_be_prefetched(const assignment& what) const;
  unsettled_outcomes::entry& conclude(attempt_outcome&& x, uint64_t worker = 0);
  void conclude_with_output(attempt_outcome&& x, const std::shared_ptr<attempt_report>& report, uint64_t worker = 0);
  void keep_outcomes();
  void conclude_kept(kept_outcome x);
  void send_output(partition_id partition);
  void output_stored(partition_id partition);
  void send_with_output(const leader& to, output_batch x);
  void send_outcomes();
  void take(assignment&& what);
  uint64_t idle_worker();
  void watch_deadline_of(const assignment& what);
  bool has_slot() const { return options_.gives_all || slots_taken_ < options_.slots; }
  void return_slots();
  std::optional<assignment> next_to_start();
  void dismiss(std::map<uint64_t, worker_entry>::iterator worker);
  bool captures(const task_spec& spec) const;
  bool involves_snapshotter(const task_spec& spec) const;
  void report_end(unsettled_outcomes::entry& x);
  void begin_capture(assignment&& what);
  void captured(const task_id& id, const fencing_token& fence, const failure& error, bool retryable);
  static attempt_outcome never_began(const assignment& what, outcome how);
  static attempt_outcome sent_back(const assignment& what);
  void send_back(const std::vector<assignment>& attempts);
  void start_waiting();
  bool start_some();
  void start(uint64_t number, std::vector<assignment> batch);
  void forget(running_map::iterator ended);
  attempt_outcome outcome_of(const running_attempt& x, const outcome& how) const;
  void pass_reports();
  bool pass_report(running_attempt& x, std::map<partition_id, progress_batch>& progress) const;
  void send_reports(std::map<partition_id, progress_batch> progress);
  running_attempt* find_running(const attempt_name& name);
  void ask_to_stop(running_attempt& x, cancellation::cause why);
  void watch_time(time_point time);
  void watch_waiting();
  void abandon(running_map::iterator ignored);
  bool may_get_assignments() const;
  void ask_for_departure(partition_id partition, leader& to);
  void finish_drain();
  void tick_at(time_point time);

  pointer self_ = nullptr;
  pool_options options_;
  uint32_t configured_slots_ = 1;
  uint32_t set_slots_ = 0;  // in their place; 0: none
  uint32_t node_limit_ = 0; // the live `max_concurrent_tasks`; 0: as configured
  journal_actor journal_;
  slot_keeper_actor keeper_; // null: one partition has all slots
  std::map<partition_id, leader> leaders_;
  uint64_t offers_ = 0;
  std::map<uint64_t, worker_entry> workers_;
  std::vector<uint64_t> idle_;
  uint64_t next_worker_ = 1;
  std::unordered_map<task_id, capture> capturing_;
  attempt_map<attempt_traits> recorded_; // from the request for a capture until `report_end`
  waiting_attempts waiting_;
  bool must_ask_ = false;    // for some of them whether they may begin
  uint32_t slots_taken_ = 0; // by what is captured and runs, and by those of `waiting_` that have one
  uint64_t member_ = 0;      // of `options_.places`
  running_map running_;
  lease_table leases_;
  unsettled_outcomes outcomes_;
  std::optional<std::pair<worker_actor, settled_batch>> settled_; // with `gives_all`, while a batch is processed
  uint64_t output_requests_ = 0;
  uint64_t started_ = 0;
  std::optional<time_point> next_tick_;
  uint64_t tick_generation_ = 0;

  struct {
    std::optional<caf::typed_response_promise<drain_reply>> promise;
    time_point until;
    std::optional<time_point> settled_by; // when it ends also with outcomes that are not settled
    std::set<task_id> exempt;             // their attempts outlive the node
    bool node_stops = false;
    drain_reply reply;
  } drain_;
};

pool_state::interface::behavior_type pool(pool_state::pointer self, pool_options options, journal_actor journal);

} // namespace overwatch
