#pragma once

#include "tests/support/temporary_directory.hpp"

namespace overwatch::support {

/// A temporary directory on a disk, with an absolute path.
class scratch_directory : public test::temporary_directory {
public:
  /// Makes it in `parent`. Throws std::runtime_error when that is impossible, or when `parent` lies in memory
  /// (tmpfs, ramfs): what is written there is never synced, so nothing measured or killed there means anything.
  explicit scratch_directory(const std::string& parent = ".");
};

} // namespace overwatch::support
