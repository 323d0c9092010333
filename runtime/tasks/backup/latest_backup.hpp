#pragma once

#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/repository.hpp"

#include <string>
#include <vector>

/// Which backup is meant where no id is given.
namespace overwatch::backup {

struct latest_choice {
  /// Why a restore needs an id. If it is empty, `candidates` has exactly the backup to restore.
  std::string doubt;
  std::vector<manifest> candidates; ///< newest first
  bool offers_both = false;         ///< a source has no files in the first candidate, and some in the second
};

/// Chooses the newest backup of `host` whose sources hold `paths` (none: everything). If `host` has no backup, the
/// repository's only host stands in for it. A backup set that has gained sources or databases is still one set. So is
/// one that began after the last backup of another, and includes all that the other one holds of `paths`. Blocks.
/// Throws `stopped`, and `backup_failed` if the repository has no backup.
latest_choice choose_latest(const repository& from, const std::string& host, const std::vector<std::string>& paths,
                            const stop_check& stop);

} // namespace overwatch::backup
