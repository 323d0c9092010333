#pragma once

#include "messages/time.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch::snapshots {

/// Remembers which paths an attempt has changed in the scopes of older snapshots, so that their restores do not erase
/// its work unnoticed. Paths are resolved, so a link and its target are the same.
///
/// Invariants: a snapshot is *open* from its capture until its attempt ends, or it is kept, restored or dropped; what
/// its attempt has changed is then the difference between the snapshot and the files. A record outlives its snapshot,
/// and is deleted some time after the last older snapshot that it overlaps. Records are durable; the store adds its
/// snapshots after each start.
///
/// Not thread-safe. The functions that use the directory block, and throw `trouble`.
class change_records {
public:
  /// A snapshot knows of at most this many later changes.
  static constexpr size_t max_per_snapshot = 1'000;

  /// Reads the records in the store's directory.
  explicit change_records(const std::string& store);

  /// Snapshots are ordered as they are added, even if the clock was set back. After a start, add the oldest first.
  void add_snapshot(const std::string& name, timestamp started, std::vector<std::string> scopes, bool is_open);
  void remove_snapshot(const std::string& name);

  /// True if the snapshot is open, and an older one needs to know what its attempt has changed.
  bool needs_record(const std::string& name) const;

  /// Closes the snapshot, and records the paths that its attempt has changed.
  void close(const std::string& name, const std::vector<std::string>& paths);
  bool is_open(const std::string& name) const;
  std::vector<std::string> scopes_of(const std::string& name) const { return snapshots_.at(name).paths; }

  /// The snapshot was restored, which has changed these paths. That replaces the changes of its attempt. The paths
  /// matter only if it `has_later_snapshot`.
  void add_restore(const std::string& name, const std::vector<std::string>& paths);
  bool has_later_snapshot(const std::string& name) const;

  /// The open snapshots that were captured after this one, and overlap with it.
  std::vector<std::string> open_after(const std::string& name) const;

  /// The snapshots whose attempts or restores have changed something in the scopes of this one since it was captured.
  std::vector<std::string> recorded_after(const std::string& name) const;

  /// True if one of the paths is in the snapshot's scopes, or above them.
  bool overlaps(const std::string& name, const std::vector<std::string>& paths) const;

  /// Of a snapshot its scopes, and of a record the changed paths.
  struct paths_since {
    timestamp started;
    std::vector<std::string> paths;
    bool is_open = false;
  };

private:
  void write_record(const std::string& name, timestamp time, const std::vector<std::string>& paths);
  void erase_record(const std::string& name);

  std::string directory_;
  std::map<std::string, paths_since> snapshots_;
  std::map<std::string, paths_since> records_;
  timestamp latest_{};
  size_t drops_until_pruning_ = 0;
};

} // namespace overwatch::snapshots
