#pragma once

#include "config/fs/owned_fd.hpp"

#include <string>
#include <string_view>

namespace overwatch::bench {

/// A file that only grows. One thread.
class durable_file {
public:
  /// Makes it. Throws std::system_error.
  explicit durable_file(const std::string& path);

  /// Returns when the text is on disk. Throws std::system_error.
  void append(std::string_view text);

private:
  owned_fd fd_;
};

} // namespace overwatch::bench
