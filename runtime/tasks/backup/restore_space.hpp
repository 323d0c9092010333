#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/tasks/backup/entry.hpp"

#include <map>
#include <string>

namespace overwatch::backup {

/// The file systems that a restore writes to, and the space that it needs on each. A restore in place may span several,
/// none of which is that of its target. Blocks, and throws `backup_failed`.
class restore_space {
public:
  /// Plans a file at `place`. A file that is there already gives its space to the new one, or makes it unnecessary.
  void add(const std::string& place, const entry& x);

  /// Throws unless the planned files fit.
  void require() const;

  /// Makes what was written to these file systems durable.
  void sync() const;

private:
  struct file_system {
    std::string path; // of a directory on it
    owned_fd directory;
    uint64_t needed_bytes = 0;
  };

  void move_to(const std::string& directory);

  std::map<dev_t, file_system> by_device_;
  std::string directory_;          // of the last place
  owned_fd opened_;                // that directory; invalid if it does not exist yet
  file_system* current_ = nullptr; // where it is or will be; null if that cannot be opened
};

} // namespace overwatch::backup
