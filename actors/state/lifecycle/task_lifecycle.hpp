#pragma once

#include "actors/state/documents/output_table.hpp"
#include "actors/state/lifecycle/admission_control.hpp"
#include "actors/state/tasks/dependency_graph.hpp"
#include "actors/state/documents/document_table.hpp"
#include "actors/state/tasks/step_table.hpp"
#include "actors/state/tasks/submission_keys.hpp"
#include "actors/state/tasks/task_pins.hpp"
#include "actors/state/tasks/type_health_table.hpp"
#include "actors/state/tasks/unique_succession.hpp"
#include "messages/type_constraints.hpp"

#include <deque>
#include <utility>

namespace overwatch {

/// The status transitions of a single task, from its submission to its end, with the keys, limits and KV snapshots that
/// it holds meanwhile. The effects of an end on other tasks are left to the owner: see `take_ended`.
class task_lifecycle {
public:
  task_lifecycle(partition_context& context, task_table& tasks, submission_keys& keys, admission_control& admission,
                 dependency_graph& dependencies, document_table& documents, step_table& steps, output_table& outputs)
    : context_{context}, tasks_{tasks}, keys_{keys}, admission_{admission}, dependencies_{dependencies},
      documents_{documents}, steps_{steps}, outputs_{outputs} {}

  /// Returns the existing task instead if it keeps the same unique key or, with `check_id`, has the same id. A task
  /// that `waits` has one more parent, for which the caller calls `settle_parent_of`. The task gets the constraints of
  /// its type.
  command_result add_task(const submission& given, bool check_id, applied_entry& out, bool waits = false);
  command_result run(const start_command& x, task_entry& task, applied_entry& out);
  command_result run(const finish_command& x, task_entry& task, applied_entry& out);

  /// Starts a task that nothing blocks. Fails the task if its KV keys cannot be captured.
  failure begin_attempt(task_entry& x, std::string node, std::string worker, applied_entry& out);

  /// Adds the attempt that has just ended to the task's history, unless the task's state describes it.
  void remember_attempt(task_entry& x, task_status next, task_error error, uint32_t log_lines);

  /// A task that runs on a worker ends only when its attempt reports an outcome.
  command_result cancel(task_entry& x, const std::string& reason, applied_entry& out);

  /// Likewise, and records what that discards of an entity.
  command_result cancel_for_client(task_entry& x, const std::string& reason, applied_entry& out);
  void fail(task_entry& x, violation kind, std::string message, applied_entry& out);

  /// Gives a held task all of its attempts again.
  command_result resume(task_entry& x, const retry_command& how, applied_entry& out);

  /// Whether the task got a signal through a submit, and is no saga: one that owes undos and has never continued as
  /// new.
  bool is_entity(const task_spec& x);

  /// Refuses a new task with `checks_gates` if it or its compensating task requires an undeclared gate.
  failure check_gates(const task_spec& x) const;

  /// Refuses a task whose unique key is held by one with which it does not share keys.
  failure check_key_holder(const task_spec& x);

  /// The owner passes all settings on to it.
  type_constraint_table& constraints() { return constraints_; }

  /// An entity counts its failures anew if it has taken a message since `step_table::deliveries` had this value.
  /// Returns whether that changed the task, which the caller then touches.
  bool forget_failures(task_entry& x, uint64_t deliveries);

  type_health_table& health() { return health_; }
  const type_health_table& health() const { return health_; }
  task_pins& pins() { return pins_; }
  const task_pins& pins() const { return pins_; }

  /// Completes a waiting task with the result of another one, which may be null.
  void complete_with(task_entry& x, const task_id& other, std::shared_ptr<const std::string> result,
                     applied_entry& out);
  void release_unique_key(const task_spec& x) { keys_.release(x); }
  submission_keys& unique_keys() { return keys_; }

  /// Adds a task that takes the unique key of one that has just ended. It waits for `admit_successor`.
  command_result add_successor(const task_spec& ended, task_spec spec, std::string payload, applied_entry& out);

  /// Adds a rollback task. If its owner's end is being settled, the owner has held its exclusive names until then and
  /// has not completed, and the task can start at once, it comes before the other tasks of those names.
  void add_rollback_task(const task_entry& owner, submission x, applied_entry& out);

  /// Changes the start time of a task that still waits for it. Nothing: it starts now.
  void reschedule(task_entry& x, std::optional<timestamp> due, applied_entry& out);

  /// A parent of the task has ended: applies the task's `on_dependency_failure`, or admits it after its last parent.
  void settle_parent_of(task_entry& x, const task_id& parent, task_status status, applied_entry& out);

  /// Admits the task that waits for the unique key of one that has ended, once that has no undos left.
  void admit_successor(const task_entry& ended, applied_entry& out);

  /// Whether the finished task still answers for its `unique_for`, or leads to an unfinished replacement.
  bool is_kept_for_key(const task_entry& x);

  /// The task is being deleted.
  void forget_key(const task_spec& x);

  /// Something that a suspended task may wait for has changed.
  void update_suspension(task_entry& x, applied_entry& out);
  void set_undo_status(const task_id& id, rollback_status status, std::string message, applied_entry& out);

  /// Adds the outcome of the latest attempt's rollback callback to the task's `rollback`. Returns whether that changed.
  bool apply_rollback_callback(task_entry& x);

  /// Restores the captured KV keys that have changed; the others keep their versions.
  void restore_keys(task_entry& x, applied_entry& out);

  /// Removes and returns the oldest end that the owner has not settled. A queue avoids recursion over long chains.
  std::optional<std::pair<task_id, task_status>> take_ended();

private:
  struct task_end {
    task_id id;
    task_status status = task_status::completed;
    bool held_names = false; // see `admission_control::holds_users_names`
  };

  command_result insert_task(const submission& submitted, uint32_t other_parents, applied_entry& out,
                             task_state initial = {});
  failure check_partition(const task_spec& x) const;
  void omit_locks_of_ancestors(const task_spec& x, type_constraints& constraints);
  std::shared_ptr<task_spec> with_rules(const task_spec& x); // null: unchanged
  bool displaces(const task_spec& x, const task_entry* holder) const;
  submission with_current_links(const submission& x);
  void follow_replaced(std::vector<task_id>& parents);
  void inherit_dependencies(const task_spec& member, task_spec& next);
  const task_spec* continued_member(const task_entry* holder, const task_id& started, const task_id& next);
  command_result take_key(const submission& x, task_entry* holder, bool waits, applied_entry& out);
  void wait_for_holder(const task_id& holder, task_spec& x);
  bool may_continue(const task_entry& replaced, const task_spec& next);
  void return_key(const task_spec& x);
  void account_attempt(task_entry& x, const finish_command& how);
  std::optional<suspension> take_suspension(task_entry& x);
  void release_limits(task_entry& x, bool keeps_its_locks, applied_entry& out);
  void requeue(task_entry& x, bool has_suspended, applied_entry& out);
  void store_outcome(task_entry& x, const finish_command& how);
  void follow_failure(task_entry& x, const finish_command& how, bool holds, applied_entry& out);
  void end(task_entry& x, task_status status, applied_entry& out);
  void cancel_driven(task_entry& x, applied_entry& out);
  void suspend(task_entry& x, const suspension& wait, applied_entry& out);
  bool should_hold(const task_entry& x, const finish_command& how);
  bool would_lose_state(const task_spec& x);
  void hold(task_entry& x, applied_entry& out);
  void end_hold(task_entry& x);
  bool start_over(task_entry& x);
  void link_steps(const task_spec& x, applied_entry& out);
  failure save_keys(task_entry& x);
  bool has_saved_keys(const task_entry& x) const;
  void settle_rollback(task_entry& x, const finish_command& how, applied_entry& out);

  partition_context& context_;
  task_table& tasks_;
  submission_keys& keys_;
  admission_control& admission_;
  dependency_graph& dependencies_;
  document_table& documents_;
  step_table& steps_;
  output_table& outputs_;
  type_constraint_table constraints_;
  type_health_table health_{context_};
  task_pins pins_{context_, tasks_};
  unique_succession successions_{context_};
  std::deque<task_end> ended_;
  task_end being_settled_; // the last result of `take_ended`; nil between commands
};

} // namespace overwatch
