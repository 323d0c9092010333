#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/change_records.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/scan.hpp"
#include "runtime/snapshots/snapshot_records.hpp"

#include <mutex>
#include <set>

namespace overwatch {

struct snapshot_store_options {
  std::string directory;          ///< where captures are kept; made when it is missing
  std::vector<std::string> roots; ///< where scopes may lie; none: nothing may be captured
  snapshots::snapshot_limits limits;
};

/// Keeps captures in a RocksDB database of its own, and large files beside it: see `snapshot_records.hpp`. Only one
/// store at a time can use a directory.
class snapshot_store : public file_snapshots {
public:
  /// Resolves the roots. Touches nothing: a directory that cannot be used is an error of the first operation.
  explicit snapshot_store(snapshot_store_options options);

  capture_result capture(const std::string& name, const capture_scope& scope, const stop_check& stop) override;
  restore_result restore(const std::string& name, const stop_check& stop) override;
  failure drop(const std::string& name) override;
  failure keep(const std::string& name, timestamp until) override;
  snapshot_description describe(const std::string& name, size_t max_entries) override;
  std::vector<stored_snapshot> list(const std::string& prefix) override;
  failure list_later_changes(const std::string& name, std::vector<std::string>& names) override;
  timestamp exists_since(timestamp now) override;
  failure remove_leftovers() override;

private:
  class busy_name;

  owned_fd open_store(std::string& path) const;
  snapshots::snapshot_records records_of(const std::string& name);
  void capture_once(const std::string& name, const capture_scope& scope, const stop_check& stop,
                    capture_result& result);
  void require_space(int store, uint64_t bytes) const;

  /// Calls `use` with the change records, while no other thread has them.
  template <class Use>
  auto with_changes(Use use);
  void load_changes();
  std::vector<std::string> changes_since_capture(const std::string& name);
  void record_changes(const std::string& name);

  snapshot_store_options options_;
  snapshots::root_set roots_;
  bundle_store database_;
  std::mutex mutex_;
  std::set<std::string> busy_; // names that an operation makes or removes now
  std::mutex changes_mutex_;
  std::optional<snapshots::change_records> changes_; // loaded on first use
};

} // namespace overwatch
