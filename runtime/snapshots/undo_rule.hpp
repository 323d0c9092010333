#pragma once

#include "actors/seams/file_snapshots.hpp"
#include "runtime/snapshots/path_stamps.hpp"

#include <string>
#include <vector>

/// The one decision about a later undo. `docs/snapshots.md` has it as a table.
namespace overwatch::snapshots {

/// What a later task with a snapshot has changed, or the restore of an earlier task's snapshot.
struct task_change_record {
  std::string capture;
  std::vector<std::string> scopes; ///< empty if it has changed nothing at all, and for a restore
  path_set paths;                  ///< only those in the scope of the snapshot that is to be restored
};

/// The changes that stand since some work. Later work that was rolled back is not among them.
struct changes_since_work {
  path_set work; ///< the work's paths
  std::vector<task_change_record> by_tasks;
  path_set by_others;
};

/// Applies the first row of the table that fits. If the outcome restores anything, that is `x.work`, or for
/// `other_changed_path` the whole scope without the paths of `x.by_tasks`. Pure.
undo_decision decide_undo(const changes_since_work& x, undo_cause cause);

} // namespace overwatch::snapshots
