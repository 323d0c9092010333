#pragma once

#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/steps/retry_fields.hpp"

#include <span>

namespace overwatch {

/// What is known about a child from the earlier runs of its parent.
struct child_history {
  earlier_runs runs;
  bool by_name = false;                ///< it is the same child even if its arguments have changed
  bool keeps = false;                  ///< what stands from other arguments is kept, and no reason to hold the parent
  bool restarts = false;               ///< instead, it starts afresh if anything stands; see `restarts_children`
  std::optional<bool> has_same_note{}; ///< its library's digest of the arguments, which may have several encodings
};

/// Lets work go on after a failure: creates a retry with the steps of its original and the children of such a retry,
/// and resumes held tasks.
///
/// A failure with the field `retry_needs_choice_field` from a write means that the task must be held until an
/// operator decides.
class task_resumption {
public:
  task_resumption(partition_context& context, task_table& tasks, step_table& steps, task_lifecycle& lifecycle)
    : context_{context}, tasks_{tasks}, steps_{steps}, lifecycle_{lifecycle} {}

  /// Adds a retry of the `newest` task of a chain, and links the chain to it. If the source of its steps is not
  /// settled, the retry waits for that; so does one with a `payload`. Without one, it has that of the source.
  command_result add_retry(task_entry& newest, task_spec spec, bool keep_steps, applied_entry& out,
                           std::shared_ptr<const std::string> payload = nullptr);

  /// Lets a new task repeat the steps and children of a completed one with their idempotency keys.
  void repeat_with_keys(const task_id& earlier, task_entry& x);

  /// Resumes a held task, which then repeats the call that failed.
  command_result resume_held(task_entry& x, const retry_command& how, applied_entry& out);

  /// The running task asks to be held. If the write names a signal that `force` has given up, that is set aside.
  void request_hold(task_entry& task, uint32_t attempt, const step_write& x);

  /// A write was refused with `retry_needs_choice_field`. `rest` has it and the writes after it, and `is_full` is
  /// whether more requests may follow. Returns the complete message.
  std::string hold_for_choice(task_entry& task, std::span<const step_write> rest, bool is_full, std::string problem);

  /// The task has stored these writes, or has completed. Marks the children that its maps have dropped.
  void drop_children(const task_entry& task, std::span<const step_write> stored);

  /// The running task is about to store a `run` step.
  void note_step(const task_entry& x);

  /// Adds a child. If its history has the same child, the result is that one's retry, which is created unless one is
  /// unfinished or has completed.
  command_result add_child(const submission& child, const child_history& earlier, applied_entry& out);

  /// For a parent in this partition.
  child_history history_of_child(const task_spec& parent, const step_write& x);

  /// Refuses a write that would change or drop an earlier child whose work stands. `known`: the stored step, or null.
  failure check_earlier_child(task_entry& task, const step_write& x, const stored_step* known, applied_entry& out);

  /// The task or its rollback has ended. If it is settled now, the retry that waits for it goes on.
  void release_retry_of(const task_id& id, applied_entry& out);

  /// Follows the task's retries to the first that has completed, or else to the last. Without one, the task itself.
  task_entry& newest_run(task_entry& x);

  /// Whether the task waits to resume another one, or another one waits to resume it.
  bool is_linked(const task_id& id);

  /// Whether a retry of the finished task's parent, or of itself, may still need it.
  bool may_be_resumed(const task_entry& x);

  /// Why a retry cannot keep the steps of a settled task; empty if it can. With `force`, stale steps are no reason.
  std::string why_not_resumable(const task_id& newest, bool force);

private:
  std::string describe_stale_steps(const task_id& id);
  bool is_settled(const task_entry& x);
  bool has_standing_result(const task_entry& x);
  task_entry& source_of(task_entry& newest);
  uint32_t newest_interruption(const task_entry& x);
  void take_over(task_entry& source, task_entry& retry, bool with_signals);
  void pass_on_children(const task_entry& source, task_entry& retry);

  // task_resumption_children.cpp
  command_result repeat_child(const task_id& earlier, const submission& child, applied_entry& out);
  command_result resume_child(task_entry& newest, task_spec spec, applied_entry& out,
                              std::shared_ptr<const std::string> payload);
  command_result restart_child(task_entry& newest, task_spec spec, applied_entry& out,
                               std::shared_ptr<const std::string> payload);
  std::string describe_obstacle(const task_id& parent, uint32_t number, bool is_dropped);
  task_entry& holder_of_steps(task_entry& first);
  std::string describe_lasting_work(const task_id& id, bool with_doubt);
  std::string describe_lasting_step(const task_entry& x, bool is_being_undone, bool with_doubt);
  failure check_new_arguments(const task_entry& retry, const task_entry& source);
  failure check_awaited_child(const task_spec& parent, const task_id& child, applied_entry& out);
  bool wake_parent_of(const task_entry& child, applied_entry& out);

  // task_resumption_holds.cpp
  void drop_child(const task_id& parent, const task_id& child);

  partition_context& context_;
  task_table& tasks_;
  step_table& steps_;
  task_lifecycle& lifecycle_;
};

} // namespace overwatch
