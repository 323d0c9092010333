#pragma once

#include "actors/state/workflows/kept_snapshots.hpp"
#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/workflows/open_undos.hpp"
#include "actors/state/workflows/workflow_table.hpp"
#include "messages/owed_undo.hpp"

#include <string>

namespace overwatch {

/// The rollbacks of finished tasks, and the restores and compensations that they still owe; see
/// `messages/owed_undo.hpp`. The scheduler restores the files: `actors/scheduling/rollbacks.hpp`.
///
/// Invariants: `open` is updated after each change of what a task owes. A finished task holds scopes exactly while it
/// is completed with a `running` rollback, or `awaits_restore`. Nothing is owed before `owed_undo_format`, and no task
/// has a `latest_undo` before `undo_paths_format`.
class owed_undos {
public:
  owed_undos(partition_context& context, task_table& tasks, admission_control& admission, workflow_table& workflows,
             task_lifecycle& lifecycle);

  command_result run(const rollback_command& x, task_entry& task, applied_entry& out);
  command_result run(const overdue_undo_command& x, task_entry& task, applied_entry& out);
  command_result run(const give_up_undo_request& x, task_entry& task, applied_entry& out);
  command_result run(const defer_undo_command& x, task_entry& task, applied_entry& out);
  command_result run(const undo_verdict_command& x, task_entry& task, applied_entry& out);

  /// Sets `records_paths` if the task needs it. Returns its argument.
  task_entry& prepare_start(task_entry& x);

  /// The step's compensating task no longer waits for a removed server.
  void compensation_moved(task_entry& step, applied_entry& out);

  /// Call it for each task that has ended, after its workflow has recorded the end of a compensating task.
  void task_ended(task_entry& x, applied_entry& out);
  void task_removed(const task_entry& x);

  const open_undos& open() const { return open_; }

private:
  bool keeps_snapshot(const task_entry& x) const;
  command_result begin_rollback(const rollback_command& x, task_entry& task, applied_entry& out);
  command_result end_rollback(task_entry& task, rollback_status status, std::string message, applied_entry& out);
  command_result report(task_entry& task, rollback_status status, std::string message, applied_entry& out);
  void owe(task_entry& x, const std::optional<owed_undo>& what);
  void owe_compensation(task_entry& step);
  void list(const task_entry& x);
  std::vector<task_id> later_key_changes(const task_entry& x) const;
  void overtake_owed_databases(const task_entry& later);
  void restore_keys_once(task_entry& x, applied_entry& out);
  void drop_snapshot(task_entry& x);
  void end_refused(task_entry& task, applied_entry& out);

  // Restores that wait for the rollback of later tasks.
  void note_verdict(task_entry& x, undo_verdict verdict);
  void end_retry(task_entry& x, applied_entry& out);
  void follow_rollback(const task_entry& x, applied_entry& out);
  void retry_earlier(const task_entry& x, applied_entry& out);
  void end_waiting(task_entry& x, applied_entry& out);

  partition_context& context_;
  task_table& tasks_;
  admission_control& admission_;
  workflow_table& workflows_;
  task_lifecycle& lifecycle_;
  kept_snapshots kept_{context_, tasks_};
  open_undos open_{context_, tasks_};
};

} // namespace overwatch
