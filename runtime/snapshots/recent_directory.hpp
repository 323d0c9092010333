#pragma once

#include "runtime/snapshots/places.hpp"

#include <fcntl.h>

#include <string>
#include <utility>

namespace overwatch::snapshots {

/// Opens the directories of a sequence of paths, and keeps the last one open for its other files. It follows no link.
class recent_directory {
public:
  /// Valid until the next call; -1 if the directory cannot be opened.
  int parent_of(const std::string& path) {
    if (auto directory = directory_of(path); directory != path_) {
      opened_ = open_directory(directory, O_PATH);
      path_ = std::move(directory);
    }
    return opened_.get();
  }

private:
  std::string path_;
  owned_fd opened_;
};

} // namespace overwatch::snapshots
