#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/change_records.hpp"
#include "runtime/snapshots/kept_files.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/scan.hpp"
#include "runtime/snapshots/snapshot_records.hpp"
#include "runtime/snapshots/work_tracker.hpp"

#include <mutex>
#include <set>

namespace overwatch {

struct snapshot_store_options {
  std::string directory;          ///< where captures are kept; made when it is missing
  std::vector<std::string> roots; ///< where scopes may lie; none: nothing may be captured
  snapshots::snapshot_limits limits;
  uint64_t min_free_bytes = 64ULL << 20; ///< `storage.min-free-mb`; the files that restores keep leave twice that free
};

/// Keeps captures in a RocksDB database of its own, and large files beside it: see `snapshot_records.hpp`. Only one
/// store at a time can use a directory.
class snapshot_store : public file_snapshots {
public:
  /// Resolves the roots. Touches nothing: a directory that cannot be used is an error of the first operation.
  explicit snapshot_store(snapshot_store_options options);

  capture_result capture(const std::string& name, const capture_scope& scope, const stop_check& stop) override;
  restore_result restore(const std::string& name, const stop_check& stop) override;
  undo_result undo(const std::string& name, undo_cause cause, const capture_filter& is_compensated,
                   const stop_check& stop) override;
  void begin_attempt(const std::string& name, const task_id& workflow) override;
  void end_attempt(const std::string& name, const attempt_traits& traits) override;
  void end_all_attempts() override;
  failure drop(const std::string& name) override;
  failure keep(const std::string& name, timestamp until) override;
  snapshot_description describe(const std::string& name, size_t max_entries) override;
  std::vector<stored_snapshot> list(const std::string& prefix) override;
  failure list_later_changes(const std::string& name, std::vector<std::string>& names) override;
  timestamp exists_since(timestamp now) override;
  failure remove_leftovers() override;

private:
  class busy_name;
  class restore_run;

  owned_fd open_store(std::string& path) const;
  snapshots::snapshot_records records_of(const std::string& name);
  void capture_once(const std::string& name, const capture_scope& scope, const stop_check& stop,
                    capture_result& result);
  void require_space(int store, uint64_t bytes);

  /// Calls `use` with the change records, while no other thread has them.
  template <class Use>
  auto with_changes(Use use) {
    const std::lock_guard<std::mutex> guard{changes_mutex_};
    if (!changes_)
      load_changes();
    return use(*changes_);
  }
  void load_changes();

  /// The same for the work records. It ignores errors. `use` may call `with_changes`, but not the other way round.
  void with_work(const std::function<void(snapshots::work_tracker&)>& use);
  snapshots::work_tracker::stamped_scopes read_stamps(const std::string& name);
  snapshots::manifest rescan(const std::vector<std::string>& scopes);
  snapshots::work_record::change read_change(const std::string& name);
  void record_changes(snapshots::work_tracker& work, const std::string& name,
                      const std::optional<attempt_traits>& traits);

  snapshot_store_options options_;
  snapshots::root_set roots_;
  bundle_store database_;
  snapshots::kept_files kept_;
  std::mutex mutex_;
  std::set<std::string> busy_; // names that an operation makes or removes now
  std::mutex changes_mutex_;
  std::optional<snapshots::change_records> changes_; // loaded on first use
  std::mutex work_mutex_;
  std::optional<snapshots::work_tracker> work_; // likewise
};

} // namespace overwatch
