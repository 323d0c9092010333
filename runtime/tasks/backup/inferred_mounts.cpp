#include "runtime/tasks/backup/inferred_mounts.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/tasks/backup/earlier_backup.hpp"
#include "runtime/tasks/backup/selection.hpp"

#include <fcntl.h>
#include <mntent.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>

namespace overwatch::backup {

namespace {

using paths_by_source = decltype(source_list::found);

/// The root of tmpfs, FAT, exFAT and FUSE has the number 1, that of ext2 to ext4 has 2, and that of XFS has 128.
bool is_root_inode(uint64_t inode) { return inode == 1 || inode == 2 || inode == 128; }

/// Creating, changing or renaming a directory sets its ctime. So if the backup did not record a ctime that is older
/// than the backup, a mount hid that directory.
bool was_hidden(const entry& before, const struct stat& st, timestamp backup_started) {
  return snapshots::changed_of(st) != before.changed &&
         std::chrono::seconds{st.st_ctim.tv_sec + 1} < backup_started.time_since_epoch();
}

std::vector<std::string> former_mount_points(const repository& to, const manifest& last, const stop_check& stop) {
  chunk_table chunks{to.packs(), to.packs_path(), to.secret(), stop};
  tree_reader list{last.tree, [&](const chunk_id& block) { return chunks.get(block); }};
  std::vector<std::string> result;
  std::string replaced; // what is below it may have been moved there, which keeps its ctime
  try {
    for (entry before; list.next(before);) {
      check_stopped(stop);
      if (before.kind != captured_kind::directory || before.path == "/")
        continue;
      struct stat st {};
      const auto exists = ::lstat(before.path.c_str(), &st) == 0;
      if (exists ? st.st_ino == before.inode : errno != ENOENT)
        continue;
      const auto is_outermost = replaced.empty() || !is_within(before.path, replaced);
      if (is_outermost)
        replaced = before.path;
      if (is_root_inode(before.inode) || (exists && is_outermost && was_hidden(before, st, last.started)))
        result.push_back(before.path);
    }
  } catch (const repository_damaged&) {
    return result; // verify reports the damage, and it must not prevent a new backup
  }
  return result;
}

void expect_former_mounts(const repository& to, const create_options& options, paths_by_source unknown,
                          const std::vector<std::string>& accepted) {
  for (auto i = unknown.begin(); i != unknown.end();)
    i = options.mounts->is_known(i->first) ? unknown.erase(i) : std::next(i);
  problem_list reported_by_the_run{to, "unused"};
  const auto last =
    unknown.empty() ? std::nullopt : choose_earlier(to, options.host, options.sources, reported_by_the_run);
  if (!last)
    return;
  for (const auto& point : former_mount_points(to, *last, options.stop))
    for (const auto& [name, paths] : unknown) {
      const auto overlaps = [&](const auto& path) { return is_within(point, path) || is_within(path, point); };
      // A match of a pattern disappears with its mount.
      const auto fixed_part = name.substr(0, name.find_first_of("*?["));
      if (std::ranges::any_of(paths, overlaps) ||
          (fixed_part != name && last->sources == options.sources && point.starts_with(fixed_part)))
        options.mounts->expect(name, point, accepted);
    }
}

/// Those of the directories in which no backup has a file. None if that is unknown.
std::set<std::string> without_stored_files(const repository& to, std::set<std::string> directories,
                                           const stop_check& stop) {
  const auto ids = directories.empty() ? std::vector<std::string>{} : to.backups();
  if (ids.empty()) // the files may be on another disk that takes turns with this one
    return {};
  chunk_table chunks{to.packs(), to.packs_path(), to.secret(), stop};
  try {
    for (auto id = ids.begin(); id != ids.end() && !directories.empty(); ++id) {
      const auto backup = to.read_backup(*id);
      tree_reader list{backup.tree, [&](const chunk_id& block) { return chunks.get(block); }};
      for (entry x; !directories.empty() && list.next(x);) {
        check_stopped(stop);
        if (x.kind != captured_kind::directory)
          for (auto path = x.path; path.size() > 1; path = snapshots::directory_of(path))
            directories.erase(path);
      }
    }
  } catch (const repository_damaged&) {
    return {};
  }
  return directories;
}

void forget_mounts_without_files(const repository& to, const create_options& options, const paths_by_source& sources) {
  for (const auto& [name, paths] : sources) {
    std::set<std::string> below;
    for (const auto& point : options.mounts->unconfirmed_losses(name))
      if (!paths.empty() && std::ranges::none_of(paths, [&](const auto& path) { return is_within(path, point); }))
        below.insert(point);
    for (const auto& point : without_stored_files(to, std::move(below), options.stop))
      options.mounts->forget(name, point);
  }
}

} // namespace

void infer_destination_mount(expected_mounts& mounts, const std::string& destination,
                             const std::vector<std::string>& accepted, const std::string& fstab) {
  if (mounts.is_known({}) || directory_listing{AT_FDCWD, destination.c_str()}.next() != nullptr)
    return;
  const std::unique_ptr<FILE, int (*)(FILE*)> file{::setmntent(fstab.c_str(), "re"), ::endmntent};
  mntent line{};
  std::array<char, 8'192> text{};
  while (file && ::getmntent_r(file.get(), &line, text.data(), int{text.size()}) != nullptr)
    if (const auto point = normal_path(line.mnt_dir);
        line.mnt_dir[0] == '/' && point != "/" && is_within(destination, point))
      mounts.expect({}, point, accepted);
}

void infer_source_mounts(const repository& to, const create_options& options,
                         const std::vector<std::string>& accepted) {
  const auto sources = resolve_sources(options.sources).found;
  expect_former_mounts(to, options, sources, accepted);
  forget_mounts_without_files(to, options, sources);
}

} // namespace overwatch::backup
