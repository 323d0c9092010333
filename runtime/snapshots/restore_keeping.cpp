#include "config/fs/paths.hpp"
#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/file_digest.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/recent_directory.hpp"
#include "runtime/snapshots/restore.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/tree_removal.hpp"

#include <fcntl.h>

#include <utility>

/// What a restore does before it displaces a file: it keeps it, or spares it if it is a database in use.
namespace overwatch::snapshots {

namespace {

constexpr off_t sqlite_sector_bytes = 512;       // the size of a database is a multiple
constexpr off_t sqlite_lock_offset = 0x40000000; // SQLite locks only bytes of the sector there

// A test for an open file's lock also finds the locks of this process. An encrypted database has no header, but the
// place of its lock tells what it is.
bool is_locked_database(int directory, const std::string& name) {
  struct stat st {};
  if (::fstatat(directory, name.c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode) ||
      st.st_size % sqlite_sector_bytes != 0)
    return false;
  const auto file = open_file(directory, name);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_start = sqlite_lock_offset;
  lock.l_len = sqlite_sector_bytes;
  return file && ::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK &&
         (lock.l_start >= sqlite_lock_offset || is_sqlite_database(file.get()));
}

} // namespace

// -- keeping -------------------------------------------------------------------

void restorer::keep_displaced(const path_set& present) {
  std::unordered_map<std::string, uint32_t> replaced;
  for (uint32_t i = 0; i < x_.entries.size(); ++i)
    if (auto path = x_.path_of(i); is_selected(path))
      replaced.emplace(std::move(path), i);
  std::vector<file_keeper::candidate> displaced;
  recent_directory directories;
  for (const auto& path : present) {
    check_stopped(stop_);
    const auto directory = directories.parent_of(path);
    struct stat st {};
    if (::fstatat(directory, name_of(path).c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        (!S_ISREG(st.st_mode) && !S_ISLNK(st.st_mode)) || is_own_temporary(path))
      continue;
    const auto old = replaced.find(path);
    if (old != replaced.end() && stays_in_place(directory, old->second, st, path))
      replaced.erase(old);
    else if (!is_in_use(directory, path, st))
      displaced.push_back({path, st,
                           old != replaced.end() && suits_a_mount(directory, old->second, st)
                             ? file_keeper::fate::overwritten
                             : file_keeper::fate::unlinked});
  }
  for (const auto& [path, number] : replaced)
    keeper_.expect_write(x_.entries[number].device, x_.entries[number].size);
  keeper_.prepare(std::move(displaced));
  locks_.clear(); // keeping may have taken long
}

bool restorer::stays_in_place(int directory, uint32_t number, const struct stat& st, const std::string& path) {
  const auto& name = x_.entries[number].name;
  const auto first = x_.entries[number].link_of == no_entry ? number : x_.entries[number].link_of;
  const auto& x = x_.entries[first];
  if (kind_of(st) != x.kind || (x.kind == captured_kind::file && std::cmp_not_equal(st.st_size, x.size)))
    return false;
  auto result = is_untouched(x, st);
  if (!result)
    guarded([&] {
      result = x.kind == captured_kind::symlink ? read_target(directory, name, path) == x.target
                                                : has_content(first, open_file(directory, name).get(), st);
    });
  return result;
}

bool restorer::is_own_temporary(const std::string& path) const { return name_of(path).starts_with(temporary_prefix()); }

bool restorer::may_remove(int directory, const std::string& path, const struct stat& st) {
  if (is_own_temporary(path))
    return true;
  return !is_in_use(directory, path, st) &&
         (keeper_.keep(directory, {path, st}) || !selection_.only_if_kept.contains(path));
}

bool restorer::remove(int directory, const std::string& name, const std::string& path) {
  const auto is_gone = remove_tree(directory, name, path, stop_, [this](int parent, const auto& x, const auto& st) {
    return may_remove(parent, x, st);
  });
  touched(directory);
  return is_gone;
}

// -- databases in use ----------------------------------------------------------

// One test decides for a database and its companions.
bool restorer::is_in_use(int directory, const std::string& path, const std::optional<struct stat>& st) {
  auto database = path;
  if (!is_sqlite_companion(path, database) && (!st || !S_ISREG(st->st_mode) || st->st_size % sqlite_sector_bytes != 0))
    return false;
  const auto [known, is_new] = locks_.try_emplace(database, false);
  if (is_new)
    known->second = is_locked_database(directory, name_of(database));
  return known->second;
}

// A database that only readers have used needs no restore, except of its owner and mode.
void restorer::check_databases_in_use() {
  for (const auto& [path, is_locked] : locks_) {
    if (!is_locked)
      continue;
    const auto captured = captured_(path);
    const auto live = open_live_file(path);
    if (!captured || !live || content_digest(captured_, path) != content_digest(open_live_file, path)) {
      owed_databases_.insert(path);
      continue;
    }
    auto metadata = captured->metadata;
    metadata.modified = live->metadata.modified;
    recent_directory directories;
    set_metadata(open_file(directories.parent_of(path), name_of(path)).get(), metadata, path);
  }
}

path_set restorer::owed_paths() const {
  if (owed_databases_.empty())
    return {};
  path_set directories;
  for (uint32_t i = 0; i < x_.entries.size(); ++i)
    if (x_.entries[i].kind == captured_kind::directory)
      directories.insert(x_.path_of(i));
  const auto scopes = scope_paths_of(x_);
  path_set result;
  for (const auto& database : owed_databases_) {
    result.insert(database);
    for (const auto ending : sqlite_companions)
      result.insert(database + std::string{ending});
    for (auto at = directory_of(database); is_within_any(at, scopes) && !directories.contains(at) && is_selected(at);
         at = directory_of(at))
      result.insert(at);
  }
  return result;
}

} // namespace overwatch::snapshots
