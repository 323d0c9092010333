#pragma once

#include "runtime/tasks/backup/create.hpp"

#include <string>
#include <vector>

/// Finds lost mounts of which the node has no record, because a release before 0.7.0 made the last backup or the data
/// directory is new. `accepted`: mount points that may be gone. The functions block.
namespace overwatch::backup {

/// Expects the mount that `fstab` lists for the resolved `destination`, if that is missing or empty.
void infer_destination_mount(expected_mounts& mounts, const std::string& destination,
                             const std::vector<std::string>& accepted, const std::string& fstab = "/etc/fstab");

/// Expects a mount at each directory of the last backup that was a mount point by its inode number or its ctime, and
/// is another directory now. A lost mount below a source that is known only in this way, or from a record of 0.7.0, is
/// not expected if no backup has a file of it. Requires `options.mounts`. Throws `stopped`.
void infer_source_mounts(const repository& to, const create_options& options, const std::vector<std::string>& accepted);

} // namespace overwatch::backup
