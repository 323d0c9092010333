#include "config/fs/directories.hpp"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <string_view>

namespace overwatch {

namespace {

bool same_device(int x, int y) {
  struct stat first {};
  struct stat second {};
  return ::fstat(x, &first) == 0 && ::fstat(y, &second) == 0 && first.st_dev == second.st_dev;
}

} // namespace

std::vector<std::string> path_components(const std::string& path) {
  std::vector<std::string> result;
  for (size_t at = 0; at < path.size();) {
    auto end = std::min(path.find('/', at), path.size());
    if (end > at)
      result.push_back(path.substr(at, end - at));
    at = end + 1;
  }
  return result;
}

std::string normal_path(const std::string& path) {
  std::string result;
  for (const auto& part : path_components(path))
    if (part == "..")
      result.resize(result.empty() ? 0 : result.rfind('/'));
    else if (part != ".")
      result += '/' + part;
  return result.empty() ? "/" : result;
}

owned_fd open_directory(const std::string& path, int flags) {
  return open_below(AT_FDCWD, path, flags, mount_points::cross);
}

owned_fd open_below(int parent, const std::string& path, int flags, mount_points mounts) {
  struct open_how how {};
  how.flags = static_cast<uint64_t>(flags | O_DIRECTORY | O_CLOEXEC);
  how.resolve = RESOLVE_NO_SYMLINKS | (parent == AT_FDCWD ? 0 : RESOLVE_BENEATH) |
                (mounts == mount_points::refuse ? RESOLVE_NO_XDEV : 0);
  auto fd = ::syscall(SYS_openat2, parent, path.c_str(), &how, sizeof(how));
  if (fd < 0 && (errno == ENOSYS || errno == EPERM)) // an old kernel, or a sandbox that filters the call
    return open_below_stepwise(parent, path, flags, mounts);
  return owned_fd{static_cast<int>(fd)};
}

owned_fd open_below_stepwise(int parent, const std::string& path, int flags, mount_points mounts) {
  auto steps = path_components(path);
  if (!path.empty() && path.front() == '/')
    steps.insert(steps.begin(), "/");
  owned_fd at;
  errno = ENOENT; // for an empty path
  for (const auto& step : steps) {
    const int from = at ? at.get() : parent;
    const int how = &step == &steps.back() ? flags : O_PATH;
    owned_fd next{::openat(from, step.c_str(), how | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    struct stat status {};
    if (!next && errno == ENOTDIR && ::fstatat(from, step.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0)
      errno = S_ISLNK(status.st_mode) ? ELOOP : ENOTDIR;
    if (!next)
      return {};
    const bool escapes = parent != AT_FDCWD && (step == ".." || step == "/");
    if (escapes || (mounts == mount_points::refuse && !same_device(from, next.get()))) {
      errno = EXDEV;
      return {};
    }
    at = std::move(next);
  }
  return at;
}

directory_listing::directory_listing(int directory, const char* path) {
  int own = ::openat(directory, path, O_RDONLY | O_DIRECTORY | O_NOATIME | O_CLOEXEC);
  if (own < 0 && errno == EPERM) // O_NOATIME is for the owner only
    own = ::openat(directory, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  stream_.reset(own < 0 ? nullptr : ::fdopendir(own));
  error_ = stream_ ? 0 : errno;
  if (!stream_ && own >= 0)
    ::close(own);
}

const dirent* directory_listing::next() {
  while (error_ == 0) {
    errno = 0;
    const auto* entry = ::readdir(stream_.get());
    if (entry == nullptr) {
      error_ = errno;
      break;
    }
    if (const std::string_view name = entry->d_name; name != "." && name != "..")
      return entry;
  }
  return nullptr;
}

std::vector<std::string> directory_listing::sorted_names(size_t limit) {
  std::vector<std::string> names;
  while (const auto* entry = names.size() < limit ? next() : nullptr)
    names.emplace_back(entry->d_name);
  std::ranges::sort(names);
  return names;
}

directory_entries list_directory(const std::filesystem::path& path) {
  directory_listing listing{AT_FDCWD, path.c_str()};
  std::vector<std::filesystem::path> paths;
  for (const auto& name : listing.sorted_names())
    paths.push_back(path / name);
  return {std::move(paths), {listing.error(), std::generic_category()}};
}

} // namespace overwatch
