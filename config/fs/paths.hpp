#pragma once

#include <sys/stat.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// True if `path` is `directory` or lies in it. Both are normalized.
inline bool is_within(std::string_view path, std::string_view directory) {
  return directory == "/" ||
         (path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/'));
}

inline bool is_within_any(std::string_view path, const std::vector<std::string>& directories) {
  return std::ranges::any_of(directories, [path](const auto& x) { return is_within(path, x); });
}

/// True if a path of either list is within a path of the other one.
inline bool have_common_files(const std::vector<std::string>& xs, const std::vector<std::string>& ys) {
  return std::ranges::any_of(xs, [&ys](const auto& x) { return is_within_any(x, ys); }) ||
         std::ranges::any_of(ys, [&xs](const auto& y) { return is_within_any(y, xs); });
}

/// Whether a component of `path` is `.` or `..`.
inline bool has_dot_component(const std::string& path) {
  const auto closed = '/' + path + '/';
  return closed.contains("/./") || closed.contains("/../");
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
