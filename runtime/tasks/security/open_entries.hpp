#pragma once

#include <dirent.h>

#include <memory>

namespace overwatch::security {

struct closes_directory {
  void operator()(DIR* x) const { ::closedir(x); }
};

/// What `readdir` reads from.
using open_entries = std::unique_ptr<DIR, closes_directory>;

} // namespace overwatch::security
