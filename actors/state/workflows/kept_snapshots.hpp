#pragma once

#include "actors/state/log/stored_set.hpp"
#include "actors/state/tasks/task_table.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// For messages; empty without tasks.
std::string describe_later_changes(const std::vector<task_id>& ids);

/// Why an automatic restore has failed.
std::string refusal_to_erase(const std::vector<task_id>& ids);

/// Maintains `later_changes` of the completed tasks whose keys are kept, from `owed_undo_format` on.
///
/// It indexes those tasks by key prefix. A task leaves the index with its snapshot, or once it has `max_later_changes`,
/// so a completion updates a bounded number of tasks on average.
class kept_snapshots {
public:
  kept_snapshots(partition_context& context, task_table& tasks);

  /// An attempt has completed the task.
  void add_change(const task_entry& x);

  /// The task was rolled back.
  void remove_change(const task_entry& x);

  /// The task's snapshot is gone. Idempotent.
  void forget(const task_entry& x);

private:
  std::vector<task_id> overlapping(const task_entry& x) const;

  task_table& tasks_;
  const std::string prefix_;
  stored_set index_; // a scope, a zero byte and a task's id
};

} // namespace overwatch
