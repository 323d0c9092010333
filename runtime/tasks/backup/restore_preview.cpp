#include "runtime/tasks/backup/restore_preview.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/tasks/backup/restore_choice.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <utility>

namespace overwatch::backup {

void restore_preview::look(const entry& x) {
  auto wanted = wanted_.has(x);
  if (!wanted && x.kind == captured_kind::directory)
    above_.push_back(x.path);
  if ((!wanted && !wanted_.is_on_the_way(x)) || x.path == "/")
    return;
  look_above(x.path);
  auto directory = open_directory(snapshots::directory_of(options_.place_of(x.path)), O_PATH);
  if (!directory && errno != ENOENT) {
    plan_.add(problem_kind::failed, x.path, "its parent is not a directory: remove the parent first");
    return;
  }
  auto there = directory ? look_at(directory.get(), snapshots::name_of(x.path)) : std::nullopt;
  if (x.kind == captured_kind::directory)
    return look_at_directory(x, there);
  if (!wanted && there)
    return;
  switch (choose(there, x, options_.overwrite)) {
  case choice::there:
    ++counts_.there;
    return;
  case choice::kept:
    plan_.add(problem_kind::kept, x.path, "a different file exists at this path, and overwrite is not set");
    return;
  case choice::blocked:
    plan_.add(problem_kind::failed, x.path, "a directory exists at this path: remove it first");
    return;
  default:
    break;
  }
  try {
    look_at_file(directory.get(), x, there ? problem_kind::replace : problem_kind::create);
  } catch (const chunk_damaged& error) {
    plan_.add(problem_kind::damaged, x.path, error.what());
  }
}

/// Directories that are made because something is put into them.
void restore_preview::look_above(const std::string& path) {
  for (const auto& x : std::exchange(above_, {})) {
    struct stat st {};
    if (x == "/" || !is_within(path, x) || ::lstat(options_.place_of(x).c_str(), &st) == 0)
      continue;
    ++counts_.directories;
    plan_.add(problem_kind::create, x, "a directory");
  }
}

void restore_preview::look_at_directory(const entry& x, const std::optional<struct stat>& there) {
  if (!there) {
    ++counts_.directories;
    plan_.add(problem_kind::create, x.path, "a directory");
  } else if (!S_ISDIR(there->st_mode)) {
    plan_.add(problem_kind::failed, x.path, "the existing entry is not a directory: remove it first");
  } else if (options_.overwrite && ((there->st_mode & 07777) != x.metadata.mode || there->st_uid != x.metadata.owner ||
                                    there->st_gid != x.metadata.group)) {
    plan_.add(problem_kind::replace, x.path, "owner and mode of this directory, not its contents");
  }
}

void restore_preview::look_at_file(int directory, const entry& x, problem_kind what) {
  auto name = snapshots::name_of(x.path);
  for (const auto& companion : directory < 0 ? std::vector<std::string>{} : remains_of(directory, name, x, chunks_)) {
    if (!options_.overwrite && is_harmless(directory, companion))
      continue;
    plan_.add(options_.overwrite ? problem_kind::remove : problem_kind::kept,
              snapshots::directory_of(x.path) + "/" + companion, "it belongs to another version of the database");
    if (!options_.overwrite)
      return;
  }
  if (!x.database && wanted_.names(x.path) && is_database(x, chunks_))
    wanted_.add_database(x.path);
  auto is_file = x.kind == captured_kind::file;
  ++(is_file ? counts_.files : counts_.others);
  counts_.bytes += is_file ? x.size : 0;
  plan_.add(what, x.path, is_file ? std::to_string(x.size) + " bytes" : std::string{name_of(x.kind)});
}

} // namespace overwatch::backup
