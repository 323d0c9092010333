#pragma once

#include <sys/stat.h>
#include <unistd.h>

namespace overwatch {

/// Whether a file is private enough for a secret. Either only its owner has access, or the node does not run as root,
/// the file belongs to root, and a group of the node may also read it, which is the most that a volume of Kubernetes
/// allows. The node runs as `user`, and its groups are `group` and those of this process.
inline bool is_private_file(const struct stat& file, uid_t user = ::geteuid(), gid_t group = ::getegid()) {
  const auto shared = file.st_mode & (S_IRWXG | S_IRWXO);
  return shared == 0 || (shared == S_IRGRP && user != 0 && file.st_uid == 0 &&
                         (file.st_gid == group || ::group_member(file.st_gid) != 0));
}

} // namespace overwatch
