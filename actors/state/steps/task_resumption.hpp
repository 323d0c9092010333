#pragma once

#include "actors/state/lifecycle/task_lifecycle.hpp"

namespace overwatch {

/// Of a retry with `retry_mode::force`: the children that it resumes keep their stale steps too.
inline constexpr further_field<bool> forced_retry{59};

/// Creates tasks that resume finished ones: a retry with the steps of its original, and the children of such a retry.
class task_resumption {
public:
  task_resumption(partition_context& context, task_table& tasks, step_table& steps, task_lifecycle& lifecycle)
    : context_{context}, tasks_{tasks}, steps_{steps}, lifecycle_{lifecycle} {}

  /// Adds a retry, and links `source` and its originals to it. If `source` is not settled, the retry waits for that.
  command_result add_retry(task_entry& source, task_spec spec, bool keep_steps, applied_entry& out);

  /// Adds a child, which may have `earlier` runs. If one had the same type and payload, the result is its retry, which
  /// is created unless one is unfinished or has completed.
  command_result add_child(const submission& child, const earlier_runs& earlier, applied_entry& out);

  /// The children that the step of this name had in the earlier runs of a parent in this partition.
  earlier_runs earlier_children_of(const task_spec& parent, const std::string& step);

  /// The task or its rollback has ended. If it is settled now, the retry that waits for it goes on.
  void release_retry_of(const task_id& id, applied_entry& out);

  /// Whether the task waits to resume another one, or another one waits to resume it.
  bool is_linked(const task_id& id);

  /// Whether a retry of the finished task's parent, or of itself, may still need it.
  bool may_be_resumed(const task_entry& x);

  /// Why a retry cannot keep the steps of a settled task; empty if it can. With `force`, stale steps are no reason.
  std::string why_not_resumable(const task_id& id, bool force);

private:
  std::string describe_stale_steps(const task_id& id);
  bool is_settled(const task_entry& x);
  command_result repeat_child(const task_id& earlier, const submission& child, applied_entry& out);
  command_result resume_child(task_entry& source, task_spec spec, applied_entry& out);
  void take_over(task_entry& source, task_entry& retry, bool with_signals);

  partition_context& context_;
  task_table& tasks_;
  step_table& steps_;
  task_lifecycle& lifecycle_;
};

} // namespace overwatch
