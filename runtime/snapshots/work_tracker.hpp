#pragma once

#include "runtime/snapshots/work_records.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch::snapshots {

/// Keeps the work records up to date: it scans their scopes around the later tasks of their workflows, and tells them
/// what other attempts and restores have changed.
///
/// Invariants: a record's `workflow_runs` is set exactly while an attempt of its workflow has begun and not ended. A
/// record that has missed a change is deleted, so its undo restores the whole scope.
///
/// Not thread-safe. It blocks, and only the constructor throws `trouble`.
class work_tracker {
public:
  struct stamped_scopes {
    std::vector<std::string> scopes;
    path_stamps stamps;
  };

  /// These may throw.
  struct links {
    std::function<stamped_scopes(const std::string& name)> read_snapshot;
    std::function<path_stamps(const std::vector<std::string>& scopes)> scan;
    /// The later snapshots that overlap with this one, and whose attempts have not ended.
    std::function<std::vector<std::string>(const std::string& name)> running_after;
    std::function<work_record::change(const std::string& name)> read_change; ///< since its capture
  };

  work_tracker(const std::string& store, links to) : records_{store}, links_{std::move(to)} {}

  void begin_attempt(const std::string& name, const task_id& workflow);
  void end_attempt(const std::string& name, const task_id& workflow);
  void end_all_attempts();

  /// Whether another snapshot's record has to learn of changes in these scopes.
  bool watches(const std::string& name, const std::vector<std::string>& scopes) const;

  /// Tells the other records what an attempt has changed. With `traits`, the attempt gets a record of its own.
  void add_attempt(const work_record::change& x, const std::optional<attempt_traits>& traits);

  /// It is not known what has changed in these scopes.
  void forget_overlapping(const std::vector<std::string>& scopes);

  /// Scans in between leave these scopes out. `done`: what the restore has changed; null if it has failed.
  void begin_restore(const std::string& name, std::vector<std::string> scopes);
  void end_restore(const std::string& name, const work_record::change* done, undo_decision decision,
                   std::string remark);

  /// Decides an undo, and notes durably that its restore begins. Nothing without a record. After the restore, it
  /// returns the same decision again.
  std::optional<work_record::plan> plan_undo(const std::string& name, undo_cause cause,
                                             const capture_filter& is_compensated);

  /// See `work_record::stamps_of_work`. Empty without a record.
  path_stamps stamps_of_work(const std::string& name);

  /// From now on only an operator can restore the snapshot, unless it is that of a repair.
  void release(const std::string& name);
  void drop(const std::string& name);

private:
  /// Changes a record and saves it. If `how` throws, the record is deleted.
  void edit(const std::string& name, const std::function<void(work_record&, const work_record::captured_stamps&)>& how);
  path_stamps observe(const std::string& name, work_record& x, const work_record::captured_stamps& captured) const;
  void set_workflow_runs(const std::function<bool(const task_id&)>& is_meant, bool runs);
  std::vector<std::string> overlapping(const std::string& name, const std::vector<std::string>& scopes) const;

  work_records records_;
  links links_;
  std::map<task_id, std::set<std::string>> running_;          // attempts by workflow; no set is empty
  std::map<std::string, std::vector<std::string>> restoring_; // scopes by snapshot
};

} // namespace overwatch::snapshots
