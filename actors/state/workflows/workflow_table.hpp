#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "messages/control.hpp"

#include <map>
#include <set>
#include <unordered_set>

namespace overwatch {

/// The stored form of a workflow.
struct workflow_state {
  workflow_record record;
  uint32_t unfinished = 0;           ///< tasks
  uint32_t stored = 0;               ///< tasks that were not removed
  bool compensation_skipped = false; ///< it was `ready` when the workflow was cancelled; stored only if true
  bool may_restore_files = false;    ///< its tasks get `records_paths`; likewise
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, workflow_state& x) {
  auto done = f(x.record, x.unfinished, x.stored);
  if (!Inspector::reads_state || x.may_restore_files)
    return f(x.compensation_skipped, x.may_restore_files);
  return x.compensation_skipped ? f(x.compensation_skipped) : done;
}

/// The workflows of a partition: their members, outcome and compensation. It neither adds nor cancels tasks. While a
/// compensating task runs, its step's `rollback` is `running` only in the workflow: in a task's state, that value means
/// that a snapshot is being restored.
class workflow_table {
public:
  /// Loads the unfinished workflows.
  workflow_table(const partition_context& context, task_table& tasks);

  /// Null if it does not exist; valid until `flushed`.
  workflow_state* lookup(const task_id& id);
  workflow_state& add(const workflow_record& record, uint32_t tasks);
  void touch(const task_id& id) { dirty_.insert(id); }
  void report(const workflow_record& record, applied_entry& out); ///< also touches it

  struct member_end {
    workflow_state* workflow = nullptr; ///< null: the task is no unfinished member
    bool cancels_others = false;        ///< the first failure in a workflow with compensation
  };

  /// Records the end of a task. The caller cancels the other members if required, then calls `finish_if_done`.
  member_end member_ended(const task_entry& task, task_status status);

  /// If the ended task is a member that was replaced, gives its place to the task that continues it. Returns that task,
  /// or null if nothing has changed.
  const task_entry* follow_replacement(const task_entry& ended);

  /// If all members have ended, finishes the workflow or starts its compensation.
  void finish_if_done(workflow_state& workflow, applied_entry& out);
  void member_rolled_back(const task_entry& x);
  bool may_compensate(const task_id& id);         ///< the workflow has `compensate`, and has not ended
  undo_cause cause_of_undo_in(const task_id& id); ///< without a workflow, only a repair is undone automatically
  void member_removed(const task_spec& spec);     ///< the workflow is removed with its last task

  /// `task` has been added: a compensating task of the step, or a retry of one.
  void begin_compensation(const task_id& step_id, const task_id& task);

  /// Does nothing unless `task` is the latest compensating task of a step.
  void end_compensation(const task_entry& task, applied_entry& out);
  command_result finish_compensation(const compensated_command& x, applied_entry& out);

  std::optional<workflow_record> find(const task_id& id) const; ///< with the current status of each member
  std::vector<workflow_record> unfinished() const;
  std::unordered_set<task_id> unfinished_members() const; ///< all members of unfinished workflows

  void flush(write_batch& batch, uint64_t number);
  void flushed(uint64_t number);

private:
  std::optional<workflow_state> load(const task_id& id) const;
  bool has_compensating_tasks(const workflow_record& record);
  bool is_compensated(const workflow_record& record);
  bool has_kept_snapshots(const workflow_record& record);
  void finish(workflow_record& record, applied_entry& out);
  void keep_for_retry(const workflow_record& record);

  const partition_context& context_;
  task_table& tasks_;
  std::map<task_id, workflow_state> workflows_; // unfinished, or used since the last flush
  std::set<task_id> dirty_;
  uint64_t last_flush_ = 0;
};

} // namespace overwatch
