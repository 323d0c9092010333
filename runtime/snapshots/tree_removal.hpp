#pragma once

#include <sys/stat.h>

#include <functional>
#include <string>

namespace overwatch::snapshots {

/// Removes what stands at `name`, a whole tree if it is a directory, and follows no symbolic link. Nothing there is no
/// error. `path` is for the sentences of `trouble`, which it throws, also when `stop` says so.
void remove_tree(int directory, const std::string& name, const std::string& path, const std::function<bool()>& stop);

/// Is asked before each entry that is no directory.
using removal_check = std::function<bool(int directory, const std::string& path, const struct stat&)>;

/// The same, but an entry that `may_remove` refuses stays, with the directories above it. Returns whether all is gone.
bool remove_tree(int directory, const std::string& name, const std::string& path, const std::function<bool()>& stop,
                 const removal_check& may_remove);

} // namespace overwatch::snapshots
