#pragma once

#include "tests/support/temporary_directory.hpp"

namespace overwatch::support {

/// A file of its own that has this text, and is removed with the object. Tests run side by side, so no two of them may
/// write one path.
class written_file {
public:
  explicit written_file(std::string_view text) : path_{directory_.write("file", text)} {
    std::filesystem::permissions(path_, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  }

  const std::string& path() const { return path_; }

private:
  test::temporary_directory directory_;
  std::string path_;
};

} // namespace overwatch::support
