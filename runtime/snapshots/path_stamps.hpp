#pragma once

#include "runtime/snapshots/file_digest.hpp"
#include "runtime/snapshots/manifest.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>

namespace overwatch::snapshots {

using path_set = std::set<std::string>;

/// What a scan or a snapshot has found at a path. Stamps are stored, so their values must never change. Not
/// thread-safe.
struct path_stamp {
  /// The status of every empty write-ahead log, which a reader of an SQLite database creates.
  static constexpr uint64_t empty_log = 2;

  /// A hash of the metadata without the ctime; 0 if the path is absent. That of a directory does not change with its
  /// entries.
  uint64_t status = 0;
  int64_t ctime_ns = 0; ///< of a regular file; 0 if an equal ctime would not prove equal content
  mutable uint64_t known_digest = unknown_digest;
  std::shared_ptr<const file_source> source{}; ///< of a regular file; a stored stamp has none

  bool is_directory() const { return (status & 1U) != 0; }

  /// Reads the file on the first call, if it has a source.
  uint64_t digest(const std::string& path) const;
};

/// A path that is not listed is absent.
using path_stamps = std::map<std::string, path_stamp>;

uint64_t status_of(const saved_entry& x);

/// The stamps of a scan that has just been made.
path_stamps stamps_of(const manifest& scan);

/// The stamps of a snapshot. A file that was changed within `recent` before the capture may have been changed again
/// without getting another ctime.
path_stamps stamps_of(const manifest& snapshot, file_source content, milliseconds recent);

const path_stamp& stamp_at(const path_stamps& all, const std::string& path);

} // namespace overwatch::snapshots
