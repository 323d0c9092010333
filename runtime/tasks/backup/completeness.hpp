#pragma once

#include "runtime/tasks/backup/backup_set.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/repository.hpp"
#include "runtime/tasks/backup/retention.hpp"

#include <string>
#include <vector>

/// Whether a backup is complete, and what that means for retention.
namespace overwatch::backup {

/// True if the backup has everything that existed and was not excluded. A missing source, a failed dump and a lost
/// mount count as unreadable. Files that vanished or changed meanwhile do not.
inline bool is_complete(const manifest& x) { return x.counts.unreadable == 0; }

/// The sources and dumps of which the backup has no file, because they were missing or unreadable.
std::vector<std::string> missing_parts(const manifest& x);

/// False if the manifest shows by itself which parts are missing.
bool needs_inferred_parts(const manifest& x);

/// Fills in the parts of backups that were made before manifests had them, from their file lists. `all` is sorted by
/// id. A backup whose file list is damaged stays without parts. Blocks, and throws `stopped`.
void infer_parts(const repository& which, std::vector<manifest>& all, const stop_check& stop);

/// The repository's backups with readable manifests, oldest first. `missing_parts` is right for each of them.
std::vector<manifest> read_evaluated_backups(const repository& which, const stop_check& stop);

/// Which of `all` to keep. The rules apply separately to each `backup_history`. Within these, they apply once to the
/// good backups alone, so that none that is incomplete or among the ids of `damaged` takes the place of one. The newest
/// backup with files of a part is always kept, and so is the newest that has all of it.
std::vector<bool> backups_to_keep(const keep_rules& rules, const std::vector<manifest>& all,
                                  const std::set<std::string>& damaged,
                                  const std::optional<backup_history>& current = {});

} // namespace overwatch::backup
