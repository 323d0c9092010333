#pragma once

#include "actors/state/workflows/kept_snapshots.hpp"
#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/workflows/workflow_table.hpp"
#include "messages/owed_undo.hpp"
#include "messages/type_health.hpp"

#include <map>
#include <set>
#include <string>

namespace overwatch {

/// The rollbacks of finished tasks, and the restores and compensations that they still owe; see
/// `messages/owed_undo.hpp`. The scheduler restores the files: `actors/scheduling/rollbacks.hpp`.
///
/// Invariants: a finished task is listed here exactly while it has an `owed_undo_of`. It holds scopes exactly while it
/// is completed with a `running` rollback, or `awaits_restore`. Nothing is owed before `owed_undo_format`.
class owed_undos {
public:
  owed_undos(partition_context& context, task_table& tasks, admission_control& admission, workflow_table& workflows,
             task_lifecycle& lifecycle);

  command_result run(const rollback_command& x, task_entry& task, applied_entry& out);
  command_result run(const overdue_undo_command& x, task_entry& task, applied_entry& out);
  command_result run(const give_up_undo_request& x, task_entry& task, applied_entry& out);

  /// Call it for each task that has ended, after its workflow has recorded the end of a compensating task.
  void task_ended(task_entry& x, applied_entry& out);
  void task_removed(const task_entry& x);

  /// Makes each task type with such a task count as unsettled at `now`.
  void add_to(type_health_reply& health, timestamp now) const;

private:
  bool keeps_snapshot(const task_entry& x) const;
  command_result begin_rollback(const rollback_command& x, task_entry& task, applied_entry& out);
  command_result end_rollback(task_entry& task, rollback_status status, std::string message, applied_entry& out);
  command_result report(task_entry& task, rollback_status status, std::string message, applied_entry& out);
  void owe(task_entry& x, const std::optional<owed_undo>& what);
  void owe_compensation(task_entry& step);
  void list(const task_spec& x);

  partition_context& context_;
  task_table& tasks_;
  admission_control& admission_;
  workflow_table& workflows_;
  task_lifecycle& lifecycle_;
  kept_snapshots kept_{context_, tasks_};
  std::map<std::string, std::set<task_id>> owing_; // by task type
};

} // namespace overwatch
