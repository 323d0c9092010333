#pragma once

#include <sys/stat.h>

#include <climits>
#include <cstdlib>
#include <string>
#include <string_view>

namespace overwatch {

/// True if `path` is `directory` or lies in it. Both are normalized.
inline bool is_within(std::string_view path, std::string_view directory) {
  return directory == "/" || (path.substr(0, directory.size()) == directory &&
                              (path.size() == directory.size() || path[directory.size()] == '/'));
}

/// Whether a component of `path` is `.` or `..`.
inline bool has_dot_component(const std::string& path) {
  const auto closed = '/' + path + '/';
  return closed.find("/./") != std::string::npos || closed.find("/../") != std::string::npos;
}

/// The absolute path without symbolic links; empty if it does not exist.
inline std::string resolved_path(const std::string& path) {
  char buffer[PATH_MAX];
  return ::realpath(path.c_str(), buffer) != nullptr ? buffer : std::string{};
}

/// Follows symbolic links.
inline bool is_directory_path(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode);
}

} // namespace overwatch
