#pragma once

#include "actors/state/steps/task_resumption.hpp"

#include <caf/expected.hpp>

#include <deque>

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

  /// Follows retries, and for a name that a task does not have also its successors. `not_found` with the field
  /// `/name`: the value was dropped.
  caf::expected<values_reply> values(const values_request& x) const;

  /// The task has ended: notifies its parent, and settles or lists what it owes.
  void settle_steps(task_entry& x, applied_entry& out);

  /// `ended` has ended or does not exist. `remote` is what another partition reported of it.
  void observe_end(const task_id& watcher, const task_id& ended, applied_entry& out,
                   const parent_result* remote = nullptr);

  /// Gives the watcher the outcome of its child: that of `ended`, which is the child or continues it.
  void end_child(task_entry& watcher, const task_id& child, const task_entry& ended, applied_entry& out);

  /// A retry must not build on a step that is about to be undone, and an undo must not revert a step of a retry.
  failure check_undos_allow_retry(const task_entry& x, const retry_options& options = {});

  /// A retry cannot be left to a holder of its unique key that has another type. Neither can that of an entity, because
  /// the holder does not have its message.
  failure check_key_allows_retry(const task_entry& x);

  /// Whether an owed undo, a possible retry or its unique key needs the finished task. It changes no state.
  bool outlives_retention(const task_id& id);

  bool has_steps(const task_id& id) { return steps_.has_steps(id); }
  task_resumption& resumption() { return resumption_; }

private:
  enum class child_undo : uint8_t { settled, pending, failed };

  static std::string why_child_ended(const task_state& x);
  static bool is_own_child(const task_spec& parent, const task_spec& child);

  failure write_step(task_entry& task, const step_write& x, applied_entry& out);
  failure store_step(task_entry& task, const step_write& x, const stored_step* known, applied_entry& out);
  void report_step(task_entry& task, further_field<std::vector<std::string>> list, const std::string& name);
  void forget_losses(task_entry& task, applied_entry& out);
  void report_counts(task_entry& task, applied_entry& out);
  failure add_child(task_entry& parent, const step_write& x, applied_entry& out);
  failure check_locks(const task_entry& parent, const step_write& x, const stored_step* known);
  void cancel_child(task_entry& child, const task_id& parent, applied_entry& out);
  void cancel_children(const task_id& id, applied_entry& out);
  void mark_as_owing(task_entry& task);
  bool outlasts_attempt(const task_entry& task, uint32_t attempt, const step_write& x);
  failure write_late(task_entry& task, uint32_t attempt, const step_write& x, applied_entry& out);
  void record_callback(task_entry& task, uint32_t attempt, const std::string& error, applied_entry& out);
  std::optional<timestamp> rollback_start_of(const task_entry& x);
  void start_rollback(task_entry& x, applied_entry& out);
  submission rollback_task_of(const task_spec& x, std::optional<timestamp> start);
  failure write_undo(const task_id& owner, const step_write& x);
  failure publish(const task_entry& task, const step_write& x);
  failure write_cleanup(const task_id& id, const step_write& x);
  void end_undo(const task_id& owner, const task_entry& rollback_task, applied_entry& out);

  // step_commands_settlement.cpp
  static bool rolls_back(const task_entry& x, const step_summary& all);
  static bool is_due(const task_entry& x, const step_summary& all, const step_record& step);
  static void show_settlement(const task_entry& x, const step_summary& all, bool to_rollback_task, step_record& step);
  bool owes_hook(const task_entry& x);
  bool has_due_work(const task_entry& x);
  uint32_t last_full_replay(const task_entry& x);
  std::vector<owed_item> owed_by(const task_entry& x);
  void list_owed(task_entry& x, bool settling);
  void begin_settlement(task_entry& x, applied_entry& out);
  void settle(const task_id& id, applied_entry& out);
  void advance_settlement(task_entry& x, applied_entry& out);
  child_undo undo_child(const task_entry& parent, uint32_t number, applied_entry& out);
  void end_settlement(task_entry& x, rollback_status status, std::string message, applied_entry& out);
  void notice_child(task_entry& parent, const task_id& child, applied_entry& out);
  void list_late_child(task_entry& parent);
  bool is_kept_for_parent(task_id id);

  // step_commands_entities.cpp
  command_result submit_or_signal(const submit_command& x, submitted_signal signal, applied_entry& out);
  void start_successor(task_entry& x, applied_entry& out);
  std::optional<task_entry> peek_successor(const task_spec& x) const;

  partition_context& context_;
  task_table& tasks_;
  dependency_graph& dependencies_;
  step_table& steps_;
  task_lifecycle& lifecycle_;
  task_resumption resumption_{context_, tasks_, steps_, lifecycle_};
  std::deque<task_id> to_settle_; // empty between commands
};

} // namespace overwatch
