#pragma once

#include "actors/state/task_resumption.hpp"

#include <caf/expected.hpp>

namespace overwatch {

/// Applies the commands of durable steps to tasks: signals, child tasks and rollback tasks. See `messages/steps.hpp`.
class step_commands {
public:
  step_commands(partition_context& context, task_table& tasks, dependency_graph& dependencies, step_table& steps,
                task_lifecycle& lifecycle)
    : context_{context}, tasks_{tasks}, dependencies_{dependencies}, steps_{steps}, lifecycle_{lifecycle} {}

  /// Adds any task. One that is the child of a retry in another partition may resume an earlier child.
  command_result run(const submit_command& x, applied_entry& out);
  command_result run(const write_steps_request& x, task_entry& task, applied_entry& out);
  command_result run(const signal_request& sent, task_entry& addressed, applied_entry& out);

  /// A page of a task's steps; for a rollback task, of the task that it rolls back.
  caf::expected<step_page> page(const steps_request& x) const;

  /// The task has ended: notifies its parent and, unless it completed, cancels its children and starts its undos.
  void settle_steps(task_entry& x, applied_entry& out);

  /// `ended` has ended or does not exist. `remote` is what another partition reported of it.
  void observe_end(const task_id& watcher, const task_id& ended, applied_entry& out,
                   const parent_result* remote = nullptr);

  /// Gives the watcher the outcome of its child: that of `ended`, which is the child or continues it.
  void end_child(task_entry& watcher, const task_id& child, const task_entry& ended, applied_entry& out);

  /// A retry must not build on a step that is about to be undone, and an undo must not revert a step of a retry.
  failure check_undos_allow_retry(const task_entry& x, bool fresh = false);

  /// Whether an owed undo, a possible retry or its unique key needs the finished task. It changes no state.
  bool outlives_retention(const task_id& id);

  task_resumption& resumption() { return resumption_; }

private:
  static std::string why_child_ended(const task_state& x);

  failure write_step(task_entry& task, const step_write& x, applied_entry& out);
  failure store_step(task_entry& task, const step_write& x, const stored_step* known, applied_entry& out);
  void report_step(task_entry& task, further_field<std::vector<std::string>> list, const std::string& name);
  task_entry& receiver_of_signals(task_entry& task);
  void forget_losses(task_entry& task, applied_entry& out);
  failure add_child(task_entry& parent, const step_write& x, applied_entry& out);
  void cancel_child(task_entry& child, const task_id& parent, applied_entry& out);
  bool outlasts_attempt(const task_entry& task, uint32_t attempt, const step_write& x);
  failure write_late(task_entry& task, uint32_t attempt, const step_write& x, applied_entry& out);
  void record_callback(task_entry& task, uint32_t attempt, const std::string& error, applied_entry& out);
  std::optional<timestamp> rollback_start_of(const task_entry& x);
  void start_rollback(const task_entry& x, applied_entry& out);
  submission rollback_task_of(const task_spec& x, std::optional<timestamp> start);
  failure write_undo(const task_id& owner, const step_write& x);
  void end_undo(const task_id& owner, const task_entry& rollback_task, applied_entry& out);

  partition_context& context_;
  task_table& tasks_;
  dependency_graph& dependencies_;
  step_table& steps_;
  task_lifecycle& lifecycle_;
  task_resumption resumption_{context_, tasks_, steps_, lifecycle_};
};

} // namespace overwatch
