#include "runtime/tasks/backup/tree_walk.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include <algorithm>
#include <array>

namespace overwatch::backup {

namespace {

/// File systems whose files are made up by the kernel when they are read.
bool is_made_up(int directory) {
  constexpr std::array<long, 12> kinds{PROC_SUPER_MAGIC, SYSFS_MAGIC,   CGROUP_SUPER_MAGIC, CGROUP2_SUPER_MAGIC,
                                       DEBUGFS_MAGIC,    TRACEFS_MAGIC, SECURITYFS_MAGIC,   DEVPTS_SUPER_MAGIC,
                                       PSTOREFS_MAGIC,   BPF_FS_MAGIC,  EFIVARFS_MAGIC,     BINFMTFS_MAGIC};
  struct statfs st {};
  return ::fstatfs(directory, &st) == 0 && std::find(kinds.begin(), kinds.end(), st.f_type) != kinds.end();
}

std::string reason_of(int error) { return std::generic_category().message(error); }

} // namespace

void tree_walk::run(const std::string& source) {
  enter_above(source);
  auto above = open_directory(snapshots::directory_of(source), O_PATH);
  if (!above) {
    const auto error = errno;
    visitor_.miss(problem_kind::unreadable, source, reason_of(error), error);
    return;
  }
  walk(above.get(), source == "/" ? "." : snapshots::name_of(source), source);
}

void tree_walk::enter_above(const std::string& source) {
  auto deepest = snapshots::directory_of(source);
  std::vector<std::string> above;
  for (auto at = deepest; at != "/" && !is_within(last_above_, at); at = snapshots::directory_of(at))
    above.insert(above.begin(), at);
  for (const auto& path : above) {
    struct stat st {};
    auto directory = open_directory(path, O_RDONLY);
    if (!directory) // may be passed through, but not be listed
      directory = open_directory(path, O_PATH);
    if (directory && ::fstat(directory.get(), &st) == 0)
      visitor_.enter(directory.get(), path, st);
  }
  last_above_ = deepest;
}

bool tree_walk::skip(node&) {
  check_stopped(stop_);
  return false;
}

bool tree_walk::visit(node& x) {
  if (x.depth == 0)
    device_ = x.status.st_dev;
  else if (options_.excludes.matches(x.path, x.name, S_ISDIR(x.status.st_mode)))
    return false;
  if (!S_ISDIR(x.status.st_mode))
    visitor_.visit(x.directory, x.name, x.path, x.status);
  return std::pair<uint64_t, uint64_t>{x.status.st_dev, x.status.st_ino} != options_.repository;
}

bool tree_walk::opened(node& x, int inside) {
  visitor_.enter(inside, x.path, x.status);
  if (options_.one_file_system && x.status.st_dev != device_)
    visitor_.miss(problem_kind::note, x.path, "skipped: on another file system, and one_file_system is set");
  else if (is_made_up(inside))
    visitor_.miss(problem_kind::note, x.path, "skipped: a virtual file system of the kernel");
  else
    return true;
  return false;
}

void tree_walk::failed(node& x, step at, int error) {
  if (at == step::stat && x.depth > 0 && options_.excludes.matches(x.path, x.name, x.may_be_directory))
    return;
  if (at == step::open && !has_vanished(error)) // its own metadata are known all the same
    if (auto closed = open_below(x.directory, x.name, O_PATH, mount_points::cross))
      visitor_.enter(closed.get(), x.path, x.status);
  visitor_.miss(has_vanished(error) ? problem_kind::vanished : problem_kind::unreadable, x.path,
                at != step::depth ? reason_of(error)
                                  : "more than " + std::to_string(max_walk_depth) +
                                      " directory levels; add a deeper directory as a separate source",
                error);
}

} // namespace overwatch::backup
