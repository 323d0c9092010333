#pragma once

#include "runtime/tasks/backup/create.hpp"

namespace overwatch::backup {

struct restore_options {
  std::string target;             ///< absolute; a path of the backup is restored below it: `<target>/etc/hosts`
  std::vector<std::string> paths; ///< what is wanted, with all below, see `wanted_paths`; none: everything
  bool overwrite = false;         ///< replace what stands there; otherwise it is kept
  bool dry_run = false;           ///< only say what would be touched: `problems` has each path
  /// Throws `backup_failed` for a path of the backup that may not be restored. Then nothing is. May be empty.
  std::function<void(const std::string& path)> check_path;
  progress_report progress;
  stop_check stop;

  std::string place_of(const std::string& path) const { return target == "/" ? path : target + path; }
};

struct restore_counts {
  uint64_t files = 0;
  uint64_t directories = 0;
  uint64_t others = 0;
  uint64_t bytes = 0;
  uint64_t there = 0; ///< files with the same size and time that were there already: of a restore that was killed
};

/// Makes files what they were. Files that cannot be restored are problems (damaged, kept, failed), and it goes on with
/// the others. Goes through no symbolic link, nor replaces a directory; directories above what is wanted stay as they
/// are. A file appears when it is whole. What SQLite has left beside a database that is replaced goes with it. Throws
/// `stopped`.
restore_counts restore_backup(const repository& from, const manifest& which, const restore_options& options,
                              problem_list& problems);

} // namespace overwatch::backup
