#pragma once

#include "runtime/platform/system/procfs.hpp"

#include <string>
#include <vector>

/// Whether a file system is read-only, where the node's own mount table does not show it. A sandboxed systemd service
/// has its own mount namespace: the unit sets some read-only flags, and a remount on the host changes none.
namespace overwatch::monitors {

/// The mounts of process 1 if this process is the main process of a systemd service; otherwise empty.
std::vector<procfs::mount> read_host_mounts();

/// True if ext4 has stopped writing to `device` (`major:minor`) after an error. Recent kernels do that without setting
/// the mount's read-only flag. Debian 12 has no other sign of it, so an error since boot on a file system with
/// `errors=remount-ro` counts until fsck clears it. `root` is where the machine's file system begins.
bool ext4_stopped_writing(const std::string& device, const std::string& root = {});

} // namespace overwatch::monitors
