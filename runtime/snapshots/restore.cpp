#include "runtime/snapshots/restore.hpp"

#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/tree_removal.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>

#include <algorithm>

namespace overwatch::snapshots {

namespace {

/// What waits in the queue at most: files, directories (each has a descriptor), and content that is not synced.
constexpr size_t max_waiting_files = 4096;
constexpr size_t max_waiting_directories = 128;
constexpr uint64_t max_unsynced_bytes = 256 << 20;

/// More files than this are made durable by one sync of their file system.
constexpr size_t restored_alone = 8;

/// `directory` may be one that was opened as a path only.
int sync_file_system(int directory) {
  owned_fd opened{::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (opened)
    return ::syncfs(opened.get());
  ::sync(); // it may be used, but not read
  return 0;
}

} // namespace

restorer::restorer(const snapshot& from, const restore_selection& selection, file_keeper& keeper, const root_set& roots,
                   const snapshot_limits& limits, const std::function<bool()>& stop)
  : x_{from.entries}, content_{from.content}, captured_{from.files}, name_{from.name},
    selection_{selection}, keeper_{keeper}, roots_{roots}, limits_{limits}, stop_{stop}, children_(x_.entries.size()) {
  for (uint32_t i = 0; i < x_.entries.size(); ++i)
    if (x_.entries[i].parent != no_entry)
      children_[x_.entries[i].parent].push_back(i);
}

restorer::~restorer() {
  for (const auto& x : queue_) // what an error has left; after a crash the next run finds them
    if (!x.temporary.empty())
      ::unlinkat(x.directory->get(), x.temporary.c_str(), 0);
}

std::string restorer::temporary_name(uint32_t number) const {
  return temporary_prefix() + "-" + std::to_string(number);
}

void restorer::prepare(const path_set& present) {
  check_contents();
  for (const auto& scope : x_.scopes)
    roots_.check(scope.path);
  keep_displaced(present);
}

void restorer::run() {
  for (const auto& scope : x_.scopes)
    restore_scope(scope);
  flush();
  finish_ancestors();
  check_databases_in_use();
  sync_touched();
}

void restorer::check_contents() const {
  auto require = [&](const std::string& name, uint64_t size) {
    auto st = content_.files() < 0 ? std::nullopt : look_at(content_.files(), name, name);
    if (!st || static_cast<uint64_t>(st->st_size) < size)
      throw trouble{ec::internal,
                    "the snapshot '" + name_ + "' cannot be used: its file '" + name +
                      (st ? "' is too short" : "' is missing") + "; nothing was restored",
                    false};
  };
  if (x_.packed_bytes > 0)
    require(pack_name, x_.packed_bytes);
  for (uint32_t i = 0; i < x_.entries.size(); ++i)
    if (x_.entries[i].place == content_place::alone)
      require(content_name(i), x_.entries[i].size);
}

// -- scopes --------------------------------------------------------------------

void restorer::restore_scope(const saved_scope& scope) {
  if (!is_selected(scope.path) && !has_selected_below(scope.path))
    return;
  auto parent = open_parent(scope);
  if (!parent) { // neither the path nor its directory was there, nor are they now
    ++counts_.unchanged;
    return;
  }
  if (lent_permission lent{parent->get()}) {
    parents_.push_back(parent);
    lent_.push_back(std::move(lent));
  }
  ::unlinkat(parent->get(), temporary_name(scope.top).c_str(), 0);
  if (x_.entries[scope.top].kind == captured_kind::absent)
    remove_companions(parent->get(), scope);
  restore_entry(parent, scope.top);
  if (x_.entries[scope.top].kind == captured_kind::absent)
    remove_empty_ancestors(scope);
}

/// A database that appeared goes with what SQLite made beside it.
void restorer::remove_companions(int directory, const saved_scope& scope) {
  auto name = snapshots::name_of(scope.path);
  auto file = open_file(directory, name);
  if (!file || !is_sqlite_database(file.get()))
    return;
  for (auto ending : sqlite_companions) {
    auto path = scope.path + std::string{ending};
    auto is_scope = std::any_of(x_.scopes.begin(), x_.scopes.end(), [&](const auto& x) { return x.path == path; });
    auto st = is_scope ? std::nullopt : look_at(directory, snapshots::name_of(path), path);
    if (st && !S_ISDIR(st->st_mode) && remove(directory, snapshots::name_of(path), path))
      ++counts_.removed;
  }
}

restorer::shared_directory restorer::open_parent(const saved_scope& scope) {
  auto path = directory_of(scope.path);
  auto opened = open_directory(path, O_PATH);
  if (!opened && errno == ENOENT) {
    if (x_.entries[scope.top].kind == captured_kind::absent)
      return nullptr;
    for (const auto& ancestor : scope.ancestors)
      make_ancestor(ancestor);
    opened = open_directory(path, O_PATH);
  }
  if (!opened)
    fail_to_open_directory(scope.path, errno);
  return std::make_shared<owned_fd>(std::move(opened));
}

void restorer::make_ancestor(const saved_ancestor& x) {
  if (open_directory(x.path, O_PATH))
    return;
  auto above = errno == ENOENT ? open_directory(directory_of(x.path), O_PATH) : owned_fd{};
  if (!above)
    fail_to_open_directory(x.path, errno);
  auto temporary = temporary_prefix();
  remove_tree(above.get(), temporary, x.path, stop_);
  if (::mkdirat(above.get(), temporary.c_str(), 0700) != 0)
    fail("create", x.path);
  owned_fd made{::openat(above.get(), temporary.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!made)
    fail("create", x.path);
  bool is_inexact = false; // `finish_ancestors` reports that
  put_back(made.get(), x.metadata, x.path, &is_inexact);
  if (::renameat(above.get(), temporary.c_str(), above.get(), snapshots::name_of(x.path).c_str()) != 0)
    fail("create", x.path);
  touched(above.get());
  ++counts_.recreated;
  made_ancestors_.push_back(x);
}

void restorer::finish_ancestors() {
  for (auto x = made_ancestors_.rbegin(); x != made_ancestors_.rend(); ++x) {
    auto directory = open_directory(x->path, O_RDONLY);
    if (!directory)
      fail_to_open_directory(x->path, errno);
    set_metadata(directory.get(), x->metadata, x->path);
  }
}

/// Those that were not there; one that holds something else belongs to somebody else too.
void restorer::remove_empty_ancestors(const saved_scope& scope) {
  for (auto x = scope.ancestors.rbegin(); x != scope.ancestors.rend() && x->absent; ++x) {
    auto above = open_directory(directory_of(x->path), O_PATH);
    if (!above || ::unlinkat(above.get(), snapshots::name_of(x->path).c_str(), AT_REMOVEDIR) != 0)
      return;
    touched(above.get());
    ++counts_.removed;
  }
}

// -- directories ---------------------------------------------------------------

void restorer::restore_directory(const shared_directory& directory, uint32_t number,
                                 const std::optional<struct stat>& st) {
  const auto& x = x_.entries[number];
  auto path = x_.path_of(number);
  auto present = st && S_ISDIR(st->st_mode);
  if (!present) {
    if (st)
      remove(directory->get(), x.name, path);
    if (::mkdirat(directory->get(), x.name.c_str(), 0700) != 0)
      fail("create", path);
    count_change(st.has_value());
    touched(directory->get());
  }
  auto inside = std::make_shared<owned_fd>(open_writable_directory(directory->get(), x.name));
  if (!*inside)
    fail("open", path);
  remove_appeared(inside->get(), number, path);
  for (auto child : children_[number])
    restore_entry(inside, child);
  waiting last;
  last.directory = inside;
  last.entry = number;
  last.counted = !present;
  if (present && !is_selected(path))
    last.own_mode = st->st_mode & 07777;
  wait(std::move(last));
}

void restorer::remove_appeared(int directory, uint32_t number, const std::string& path) {
  std::set<std::string_view> known;
  for (auto child : children_[number])
    known.insert(x_.entries[child].name);
  for (const auto& name : names_in(directory, path)) {
    if (known.count(name) != 0)
      continue;
    if (selection_.only)
      remove_selected(directory, name, path + "/" + name);
    else if (remove(directory, name, path + "/" + name))
      ++counts_.removed;
  }
}

// -- the queue -----------------------------------------------------------------

void restorer::wait(waiting&& x) {
  if (x.temporary.empty() && waiting_files_ == 0)
    return finish_directory(x);
  ++(x.temporary.empty() ? waiting_directories_ : waiting_files_);
  if (waiting_files_ > restored_alone) // they are synced together: their descriptors are not needed
    x.file = owned_fd{};
  queue_.push_back(std::move(x));
  if (waiting_files_ >= max_waiting_files || waiting_directories_ >= max_waiting_directories ||
      unsynced_bytes_ >= max_unsynced_bytes)
    flush();
}

void restorer::finish_directory(const waiting& x) {
  if (struct stat st{}; x.own_mode) { // it may have been made writable
    if (::fstat(x.directory->get(), &st) != 0 ||
        ((st.st_mode & 07777) != *x.own_mode && ::fchmod(x.directory->get(), *x.own_mode) != 0))
      fail("set the mode of", x_.path_of(x.entry));
    return;
  }
  auto differed = set_metadata(x.directory->get(), x_.entries[x.entry].metadata, x_.path_of(x.entry));
  if (differed)
    touched(x.directory->get());
  if (!x.counted)
    ++(differed ? counts_.rewritten : counts_.unchanged);
}

void restorer::sync_waiting() {
  std::set<uint64_t> synced; // file systems
  for (const auto& x : queue_) {
    if (x.temporary.empty())
      continue;
    auto done = 0;
    if (waiting_files_ <= restored_alone)
      done = ::fsync(x.file.get());
    else if (synced.insert(current_[x.entry].first).second)
      done = sync_file_system(x.directory->get());
    if (done != 0)
      fail("write", x_.path_of(x.entry));
  }
}

void restorer::flush() {
  sync_waiting();
  for (auto& x : queue_) {
    if (x.temporary.empty()) {
      finish_directory(x);
    } else {
      put_in_place(x.directory->get(), x.temporary, x.entry);
      x.temporary.clear(); // it is no leftover any more
    }
  }
  queue_.clear();
  waiting_files_ = 0;
  waiting_directories_ = 0;
  unsynced_bytes_ = 0;
}

void restorer::put_in_place(int directory, const std::string& temporary, uint32_t number) {
  const auto& name = x_.entries[number].name;
  auto path = x_.path_of(number);
  auto st = look_at(directory, name, path);
  if (st && S_ISDIR(st->st_mode))
    remove(directory, name, path);
  else if (st)
    keeper_.keep(directory, {path, *st});
  if (::renameat(directory, temporary.c_str(), directory, name.c_str()) != 0) {
    const auto error = errno;
    if (error != EBUSY || x_.entries[number].kind != captured_kind::file ||
        !write_in_place(directory, number, st, in_place::for_mount))
      fail("move into place", path, error);
    ::unlinkat(directory, temporary.c_str(), 0);
  }
  touched(directory);
}

void restorer::touched(int directory) {
  struct stat st {};
  if (::fstat(directory, &st) != 0 || touched_.count(st.st_dev) != 0)
    return;
  owned_fd opened{::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (opened)
    touched_.emplace(st.st_dev, std::move(opened));
  else
    sync_all_ = true;
}

void restorer::sync_touched() {
  for (const auto& [device, directory] : touched_)
    if (::syncfs(directory.get()) != 0)
      fail("sync", name_);
  if (sync_all_)
    ::sync();
}

} // namespace overwatch::snapshots
