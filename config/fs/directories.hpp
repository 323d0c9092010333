#pragma once

#include "config/fs/owned_fd.hpp"

#include <dirent.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

namespace overwatch {

enum class mount_points { cross, refuse };

/// The non-empty components of a path.
std::vector<std::string> path_components(const std::string& path);

/// The absolute path without empty components, `.` and `..`. It follows no symbolic link.
std::string normal_path(const std::string& path);

/// Opens a directory by its absolute path and follows no symbolic link. `flags` is O_RDONLY or O_PATH. On failure the
/// result is invalid and errno is set: ELOOP for a link.
owned_fd open_directory(const std::string& path, int flags);

/// The same for a path relative to the open directory `parent`. EXDEV: the path leaves `parent` or has a refused mount
/// point.
owned_fd open_below(int parent, const std::string& path, int flags, mount_points mounts);

/// The fallback of `open_below` for kernels and sandboxes without openat2. It cannot detect a bind mount of the same
/// file system, and refuses every `..`.
owned_fd open_below_stepwise(int parent, const std::string& path, int flags, mount_points mounts);

/// Reads the entries of `path`, relative to the open `directory` or AT_FDCWD, through a descriptor of its own. Keeps
/// the access time where permitted.
class directory_listing {
public:
  explicit directory_listing(int directory, const char* path = ".");

  /// The next entry other than `.` and `..`, valid until the next call; null at the end and after an error.
  const dirent* next();

  /// Takes the next `limit` entries, or all that remain.
  std::vector<std::string> sorted_names(size_t limit = SIZE_MAX);

  /// 0, or the errno that ended the listing.
  int error() const { return error_; }

  /// The listing's descriptor. Requires that the constructor left `error()` at 0.
  int directory() const { return ::dirfd(stream_.get()); }

private:
  std::unique_ptr<DIR, int (*)(DIR*)> stream_{nullptr, &::closedir};
  int error_ = 0;
};

struct directory_entries {
  std::vector<std::filesystem::path> paths; ///< sorted; incomplete after an error
  std::error_code error;
};

/// For directories of bounded size: all entries are in memory at once. Follows symbolic links in `path`.
directory_entries list_directory(const std::filesystem::path& path);

} // namespace overwatch
