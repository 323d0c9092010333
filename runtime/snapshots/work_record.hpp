#pragma once

#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/path_tally.hpp"
#include "runtime/snapshots/undo_rule.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::snapshots {

/// The paths that one attempt has changed, and who has changed which paths in its snapshot's scopes since.
///
/// Invariants: `later_` is in the order of time. Every difference between the snapshot and the files, as they were last
/// observed, is in `seen_`, and every change is explained by `own_` or by an entry of `later_`. All paths are within
/// the scopes. A file is hashed when a task has changed it, so that a write that keeps its size and mtime shows later.
///
/// It reads files only through their stamps, and is not thread-safe.
class work_record {
public:
  /// Returns the stamps of the record's own snapshot. It is called only if they are needed, because that is expensive.
  using captured_stamps = std::function<const path_stamps&()>;

  using path_filter = std::function<bool(const std::string&)>;

  /// Returns the SQLite database or Git directory to which a path belongs, or else its argument.
  using main_file_finder = std::function<std::string(const std::string&)>;

  /// An attempt or a restore with a snapshot of its own.
  struct change {
    std::string capture;
    std::vector<std::string> scopes;
    path_set paths;
    path_stamps before; ///< its snapshot
    path_stamps after;
    path_set touched{};      ///< see `path_differences`
    bool is_partial = false; ///< of a restore: the rest of the attempt's changes still stand
  };

  work_record() = default;
  work_record(const change& own, const attempt_traits& traits);

  const attempt_traits& traits() const { return traits_; }
  const std::vector<std::string>& scopes() const { return scopes_; }
  bool overlaps(const std::vector<std::string>& scopes) const;

  /// While this is set, what `observe` finds becomes part of the work.
  bool workflow_runs() const { return workflow_runs_; }
  void set_workflow_runs(bool runs) { workflow_runs_ = runs; }

  /// Takes a scan of the scopes.
  void observe(const path_stamps& current, const path_filter& is_compared, const captured_stamps& captured);

  /// A later attempt has ended.
  void add_attempt(const change& x, const attempt_traits& traits, const captured_stamps& captured);

  /// Another snapshot has been restored. If it is that of a later attempt, neither counts as a change. Nor does
  /// the repetition of a restore.
  void add_restore(const change& x, bool is_repetition, const captured_stamps& captured);

  /// The snapshot of a later attempt is gone, so its changes stand for good. False if the record has none of it.
  bool settle_attempt(const std::string& capture);

  /// The decision, and the paths to restore.
  struct plan {
    undo_decision decision;
    path_set paths{};
    path_set created{};   ///< the outermost directories that the work has created
    path_set added{};     ///< those of `paths` that are files of others in these directories
    path_tally left{};    ///< the changed files that stay
    bool is_done = false; ///< the restore has already run
    std::string remark{}; ///< of that restore
    path_set foreign{};   ///< the other new files among `paths` that the snapshot's own task has not created
  };

  plan plan_undo(undo_cause cause, const capture_filter& is_compensated, const path_stamps& captured,
                 const main_file_finder& main_file) const;

  /// The paths whose last known change is the work's.
  path_stamps stamps_of_work() const;

  /// From now on, changes of these paths are those of the restore. It may be repeated after a crash.
  void begin_restore(const path_set& paths) { restoring_.insert(paths.begin(), paths.end()); }

  /// Afterwards the record has only its `result`, and overlaps with nothing.
  void end_restore(undo_decision decision, std::string remark);
  const std::optional<undo_decision>& result() const { return result_; }
  const std::string& remark() const { return remark_; }

  std::string to_bytes() const;
  static std::optional<work_record> from_bytes(std::string_view bytes); ///< nothing if they are damaged or newer

private:
  enum class author : uint8_t { workflow, other, task, restore };

  struct entry {
    author by = author::other;
    path_set paths{};
    std::string capture{};             // of a task or a restore
    std::vector<std::string> scopes{}; // of a task that has changed anything, also outside this record's scopes
    bool has_compensation = false;
    bool is_settled = false;
  };

  template <class Inspector>
  friend bool inspect(Inspector& f, entry& x);
  template <class Inspector, class Stamps>
  bool inspect_fields(Inspector& f, Stamps& seen);

  bool includes(const std::string& path) const;
  path_set own_part(const path_set& paths) const;
  change_finder finder_for(const path_stamps& current, const captured_stamps& captured) const;
  void notice(path_differences found, const path_stamps& current);
  void remember(const path_set& paths, const path_stamps& current, bool is_by_task);
  void remember(const change& x);
  void add_created_directories(plan& to, const path_set& work, const path_set& by_tasks, const path_stamps& captured,
                               const main_file_finder& main_file) const;
  std::vector<entry>::iterator find_attempt(const std::string& capture);
  void merge_entries();

  attempt_traits traits_;
  std::vector<std::string> scopes_;
  path_set own_;
  std::vector<entry> later_;
  path_stamps seen_; // overrides the stamps of the snapshot
  bool workflow_runs_ = false;
  path_set restoring_;
  std::optional<undo_decision> result_;
  std::string remark_;
};

} // namespace overwatch::snapshots
