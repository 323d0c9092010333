#pragma once

#include "actors/state/limits/gate_backlogs.hpp"
#include "actors/state/limits/limit_waits.hpp"
#include "actors/state/limits/limit_queues.hpp"
#include "actors/state/older/older_ready_tasks.hpp"
#include "actors/state/values/scope_set.hpp"
#include "actors/state/tasks/task_table.hpp"
#include "messages/gate.hpp"

namespace overwatch {

/// Decides which tasks may start: gates, paused tenants, concurrency keys, exclusive names, rates and snapshot scopes.
/// It queues a task or parks it under a `wait_reason`, and reports in `applied_entry::freed` when a reason has cleared.
/// For names and keys, see `limit_waits`.
class admission_control {
public:
  /// Restores what running tasks and rollbacks hold. The owner calls `set_gate` and `set_tenant` for the rest.
  admission_control(partition_context& context, task_table& tasks);

  /// The reason why the task cannot start now, if any.
  wait_reason blocked_by(const task_entry& x);

  /// The same for a start that the scheduler has proposed.
  wait_reason blocked_from_start(const task_entry& x, const std::string& node = {});
  const std::string* closed_gate(const task_entry& x) const; ///< the first that it requires, or null

  /// The gate for which the task waits instead of failing, or null.
  const std::string* awaited_gate(const task_entry& x) const;
  const std::set<std::string>& declared_gates() const { return declared_gates_; }

  /// Queues or parks a task that is due and whose parents have ended. The caller touches it and reports the change.
  change_kind admit(task_entry& x, applied_entry& out);
  void admit_and_report(task_entry& x, task_status before, applied_entry& out);
  void park_queued(task_entry& x, wait_reason reason, applied_entry& out); ///< also reports the change
  void enqueue(task_entry& x);                                             ///< without checks; it keeps its arrival
  void set_waits(task_entry& x, const wait_reason& reason);                ///< the only way to change `waits_for`

  /// After a change of priority or times. The caller calls `recheck`, too.
  void change_rank(task_entry& x, priority old_importance, uint64_t old_rank);

  /// After a change of priority. The task keeps its arrival; before `gate_order_format`, it went to the back.
  void change_queue(task_entry& x);

  /// After a change of its `constraint_class_of`. The task keeps its arrival.
  void change_class(task_entry& x, const task_spec& old);

  /// The task is about to be replaced by `next`. Returns the initial state of that one, with the task's arrival.
  task_state bequeath(const task_entry& x, const task_spec& next);

  /// The task stops being queued without a start: it ends, or waits for a later time. This costs its tenant no turn.
  /// Call it before the status changes.
  void leave_queue(task_entry& x);

  /// A parked task was woken. Returns false if it stays parked for the same reason.
  bool resume_parked(task_entry& x, applied_entry& out);

  /// Before the start of a queued task: one that was queued before `queue_format` joins its limits' queues now.
  void prepare_start(task_entry& x);

  /// These take effect in `settle`: examines the task, or the limit, again.
  void recheck(const task_entry& x);
  void change_limit(const change_limit_request& x);

  /// Ends each log entry: queues the parked tasks whose limits have capacity now.
  void settle(applied_entry& out);
  bool has_work_left() const {
    return queues_.has_work_left() || older_ready_.has_work_left() || older_gated_.has_work_left();
  }

  /// The order under locks; see `limit_queues` and `lock_watches`.
  void begin_lock_order(uint32_t previous_format);
  void begin_line_rebuild() { queues_.begin_rebuild(); }
  bool are_locks_closed() const { return queues_.are_locks_closed(); }
  void step_aside(const step_aside_command& x) { queues_.watches().set_aside(x); }
  void wake_held_up_locks() { queues_.watches().wake_all(); } ///< after a tenant has been paused
  std::vector<blocking_class> blocking_classes() const { return queues_.watches().classes(); }

  /// Finds only the keys that have been flushed, but their records are current.
  limit_page list_limits(const limits_request& x) const;

  /// See `task_change::backlog_since`. Must precede `start`.
  timestamp backlog_since(const task_entry& x);

  /// An attempt holds its names, keys and scopes from `start` to `release`.
  /// Both go by the task's `state.node`. If its restore is overdue, its files there stay held after `release`.
  void start(task_entry& x);
  void release(task_entry& x, applied_entry& out);

  /// No handler has begun the attempt that started at `started_at`, so its rates no longer count it.
  void return_rates(const task_spec& spec, timestamp started_at);

  /// From `begin_keeping` to `end_keeping`, the task's locks outlast `release`, and its starts do not need them. Call
  /// the first only while an attempt holds them, and the second only while the task is not queued. Both are idempotent.
  void begin_keeping(task_entry& x);
  void end_keeping(task_entry& x);

  /// The task has become `retrying`, and has released its limits. It keeps its user's exclusive names until `admit`
  /// makes it the front of its locks, or until `end_keeping`. As a front, it steps aside if it cannot run. Without such
  /// a name, it joins the back unless the attempt `was_lost`.
  void begin_backoff(task_entry& x, bool was_lost);

  /// The task is not queued, and joins the back when it is next admitted.
  void forget_arrival(task_entry& x);

  /// True if no other task can have the task's exclusive names. Always false before `kept_arrival_format`.
  bool holds_users_names(const task_entry& x) const;

  /// Makes `next` a retry whose backoff ends now, with the arrival of a task that has ended.
  void hand_over(const task_entry& ended, task_spec& next) const;

  /// The running attempt loses its concurrency keys; see `has_lost_keys`. It is idempotent.
  void free_keys(task_entry& x, applied_entry& out);

  /// Frees those reasons of a task that have capacity: it may have been woken for one that it does not use.
  void wake_others(const task_spec& spec, applied_entry& out) { limits().pass_on(spec, out); }

  /// The rollback of a completed task holds only scopes.
  std::vector<std::string> scopes_for(const task_spec& spec, const std::string& node) const;
  const scope_set& held_scopes() const { return scopes_; }
  void load_scopes();                     ///< once the format is known
  void reload_scopes(applied_entry& out); ///< when `owed_undo_format` takes effect

  /// For a finished task. It holds all its scopes during a rollback, and only its files while it `awaits_restore`, so
  /// call `release_scopes` before that changes.
  void hold_scopes(const task_entry& x);
  void release_scopes(const task_entry& x, applied_entry& out);

  /// The files of an undo that waits for its turn are reserved. Each does nothing unless the task's phase calls for it.
  void reserve_files(const task_spec& x);
  void end_reservation(const task_spec& x, applied_entry& out);

  /// `value` is the gate's document; null if it was removed.
  void set_gate(const std::string& name, const std::string* value, applied_entry& out);
  void set_tenant(const std::string& fairness_key, bool paused, applied_entry& out);
  void expire_rate(const std::string& key) { usage_.expire_rate(key); }

  std::vector<std::string> parked_reasons() const;
  std::vector<std::string> free_reasons() const; ///< all but closed gates and paused tenants
  std::vector<std::string> closed_gates() const; ///< except approval gates
  uint64_t awaiting_approval() const;            ///< the tasks that are parked at approval gates

  void flush(write_batch& batch, uint64_t number);
  void flushed(uint64_t number) { parked_order_.flushed(number); }

private:
  /// Where a task was before it is queued or parked.
  enum class queue_standing : uint8_t { unnumbered, ready, parked, away };

  static queue_standing standing_of(const task_entry& x);
  const std::string* scope_in_the_way(const task_spec& spec, const std::string& node) const;
  std::vector<std::string> scopes_of_finished(const task_entry& x) const;
  void release_scopes(const std::vector<std::string>& scopes, applied_entry& out);
  uint64_t next_place();
  std::optional<uint64_t> place_so_far(const task_entry& x) const;
  void update_order(task_entry& x, queue_standing before);
  void renumber_gated(applied_entry& out);
  bool is_open(const std::string& gate) const; // for all tasks
  bool is_undeclared_and_added(const std::string& gate, const task_spec& x) const;
  change_kind offer(task_entry& x);
  void park(task_entry& x, wait_reason reason, applied_entry& out);
  bool is_in_parked_order(const task_spec& spec, const wait_reason& reason);
  wait_reason blocked_by_backlog(const task_entry& x);
  wait_reason blocked_by_tenant(const task_entry& x);
  wait_reason blocked_outside_limits(const task_entry& x);
  void join_limits(task_entry& x, bool resumes);
  void join_queues(const task_entry& x, bool resumes);
  void readmit(const task_id& id, size_t& parked_for_tenants, applied_entry& out);
  void free_reason(const wait_reason& reason, applied_entry& out);
  limit_waits& limits();

  // admission_control_keepers.cpp
  void load_keepers();
  void keep_locks_of(const task_entry& x);
  void release_kept_locks(const task_spec& x);
  void keep_arrival(task_entry& x);
  bool end_backoff(task_entry& x);
  std::vector<task_id> ancestors_of(const task_spec& x);
  bool may_borrow(const task_id& id, const std::string& reason);
  void update_borrowed_names(task_entry& x);
  wait_reason blocked_by_borrowed_name(const task_spec& x);
  void hold_borrowed_names(task_entry& x);
  void wake_keepers(const task_spec& x); // of its exclusive names
  void wake_keepers(const std::string& reason);
  void settle_keepers(applied_entry& out);

  partition_context& context_;
  task_table& tasks_;
  limit_usage usage_{context_};
  parked_counts parked_{context_.base, context_.partition, tasks_.outlines().begins_anew()};
  parked_order parked_order_{context_.base, context_.partition};
  gate_backlogs gate_backlogs_{context_};
  kept_locks kept_locks_;
  limit_queues queues_{context_, tasks_, usage_, parked_,
                       kept_locks_}; // its tasks are not in `parked_`, `parked_order_`
  older_ready_tasks older_ready_; // with limits that may not know them, because they were ready before `queue_format`
  older_ready_tasks older_gated_; // with a gate, and a number from before `arrival_format`
  queued_limit_waits queued_waits_{queues_};
  older_limit_waits older_waits_{context_, usage_, parked_, parked_order_};
  std::map<std::string, gate_record, std::less<>> gates_; // closed ones, without history
  std::set<std::string> declared_gates_;
  std::set<std::string> paused_tenants_;
  std::set<std::string> resuming_tenants_; // a task had to wait behind their parked ones; empty between log entries
  std::set<std::string> releasing_gates_;  // likewise
  std::set<task_id> woken_keepers_;        // for `settle_keepers`; likewise empty
  scope_set scopes_;
  scope_set reserved_files_;
  std::set<task_id> rolling_back_;            // the finished tasks that hold scopes
  std::vector<std::string> former_positions_; // the prefixes that the next flush erases
};

} // namespace overwatch
