#include "runtime/tasks/maintenance/places.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "config/text/strings.hpp"
#include "runtime/snapshots/places.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <fcntl.h>

namespace overwatch::maintenance {

namespace {

/// The path without repeated and trailing slashes; empty when it is not absolute or has `.` or `..` in it.
std::string normalized(const std::string& path) {
  const auto is_plain =
    !path.empty() && path.front() == '/' && path.find('\0') == std::string::npos && !has_dot_component(path);
  return is_plain ? normal_path(path) : std::string{};
}

/// `relative` is empty or begins with a slash.
owned_fd open_from_root(const std::string& root, const std::string& relative) {
  owned_fd top{::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!top || relative.empty())
    return top;
  return open_below(top.get(), relative.substr(1), O_RDONLY, mount_points::cross);
}

/// True when the directory is `above` or lies in it, whatever their paths are.
bool lies_in(int directory, const identity& above) {
  owned_fd at{::openat(directory, ".", O_PATH | O_DIRECTORY | O_CLOEXEC)};
  for (identity last; at;) {
    struct stat st {};
    if (::fstat(at.get(), &st) != 0)
      return false;
    identity here{st.st_dev, st.st_ino};
    if (here == above)
      return true;
    if (here == last)
      return false; // the top is its own parent
    last = here;
    at = owned_fd{::openat(at.get(), "..", O_PATH | O_DIRECTORY | O_CLOEXEC)};
  }
  return false;
}

} // namespace

opened_place open_place(const std::vector<std::string>& roots, const std::string& path, const identity& spared) {
  opened_place result;
  auto plain = normalized(path);
  if (plain.empty() || plain == "/") {
    result.why = "the path must be absolute, without '.' or '..', and not the root directory";
    return result;
  }
  if (roots.empty()) {
    result.why = "maintenance.roots is empty: add the directory to it in the node's configuration";
    return result;
  }
  for (const auto& root : roots) {
    auto spelled = normalized(root);
    if (spelled.empty() || spelled == "/" || !is_within(plain, spelled))
      continue;
    auto top = resolved_path(spelled);
    if (top.empty() || top == "/") {
      result.why = "its root " + spelled + " does not exist or resolves to the root directory";
      continue;
    }
    result.directory = open_from_root(top, plain.substr(spelled.size()));
    result.why = !result.directory ? reason_of(errno) : lies_in(result.directory.get(), spared) ? own_data : "";
    return result;
  }
  if (result.why.empty())
    result.why = "it is outside maintenance.roots (" + strings::join(roots, ", ") + ")";
  return result;
}

std::string reason_of(int error) {
  switch (error) {
  case ELOOP:
    return "a symbolic link: links are not followed";
  case EXDEV:
    return "another file system is mounted there";
  case EACCES:
  case EPERM:
    return "permission denied";
  case ENOENT:
    return "it does not exist";
  case EEXIST:
    return "the target name already exists";
  default:
    return std::strerror(error);
  }
}

identity identity_of(const std::string& path) {
  struct stat st {};
  return ::stat(path.c_str(), &st) == 0 ? identity{st.st_dev, st.st_ino} : identity{};
}

} // namespace overwatch::maintenance
