#include "runtime/snapshots/file_keeper.hpp"

#include "actors/seams/restore_remark.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/recent_directory.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <utility>

namespace overwatch::snapshots {

namespace {

constexpr const char* unfinished_copy = ".unfinished";
constexpr const char* lack_of_space = "snapshots.max-mb or the free disk space does not suffice";

bool is_same_inode(const struct stat& x, const struct stat& y) { return x.st_dev == y.st_dev && x.st_ino == y.st_ino; }

// The first of NAME, NAME.~1~ and so on at which nothing stands, or something that `is_usable`.
std::string free_name(int directory, const std::string& name,
                      const std::function<bool(const struct stat&)>& is_usable) {
  auto result = name;
  for (unsigned number = 1;; ++number) {
    if (const auto st = look_at(directory, result, result); !st || is_usable(*st))
      return result;
    const auto suffix = ".~" + std::to_string(number) + '~';
    result = name.substr(0, NAME_MAX - suffix.size()) + suffix;
  }
}

void add_directories_of(const std::string& path, path_set& to) {
  auto at = directory_of(path);
  while (at != "/" && to.insert(at).second)
    at = directory_of(at);
}

// The database beside a WAL or a journal with content. Without it they cannot be read, and SQLite deletes them.
std::optional<file_keeper::candidate> database_needed_by(int directory, const file_keeper::candidate& x) {
  file_keeper::candidate result;
  if (x.status.st_size == 0 || x.path.ends_with("-shm") || !is_sqlite_companion(x.path, result.path) ||
      ::fstatat(directory, name_of(result.path).c_str(), &result.status, AT_SYMLINK_NOFOLLOW) != 0)
    return std::nullopt;
  return result;
}

} // namespace

// -- space ---------------------------------------------------------------------

uint64_t file_keeper::cost_of(const candidate& x, const path_set& directories) {
  auto result = kept_size_of(x.status.st_blocks);
  for (auto at = directory_of(x.path); at != "/" && !directories.contains(at); at = directory_of(at))
    result += kept_files::block_bytes;
  return result;
}

void file_keeper::request(uint64_t bytes, int64_t growth) {
  is_open_ = true;
  auto granted = store_.open(name_, bytes, growth);
  top_ = std::move(granted.directory);
  allowance_ += granted.bytes;
  is_short_ = granted.bytes < bytes;
}

void file_keeper::sort_by_priority(std::vector<candidate>& files) const {
  const auto work = work_();
  if (work.empty()) { // what others have written since the work is newer
    std::ranges::stable_sort(files, std::greater{}, [](const candidate& x) {
      return std::pair{x.status.st_ctim.tv_sec, x.status.st_ctim.tv_nsec};
    });
    return;
  }
  const auto is_of_others = [&work](const candidate& x) {
    saved_entry entry;
    describe(x.status, entry);
    entry.name = name_of(x.path);
    return !work.contains(x.path) || (S_ISREG(x.status.st_mode) && work.at(x.path).status != status_of(entry));
  };
  std::ranges::stable_sort(files, {}, [](const candidate& x) { return x.status.st_blocks; });
  std::ranges::stable_partition(files, is_of_others);
}

bool file_keeper::give_up_space() {
  auto has_freed = false;
  guarded([&] {
    const auto written = writes_.find(store_.device());
    if (written == writes_.end())
      return;
    has_freed = store_.trim(written->second);
    if (has_freed || !is_open_)
      return;
    for (const auto& [path, x] : std::exchange(files_, {}))
      if (x.is_displaced && !x.place.empty())
        lost_.add(path);
    first_obstacle_ = lack_of_space;
    has_freed = is_short_ = true;
    is_open_ = needs_sync_ = false;
    allowance_ = 0;
    top_ = owned_fd{};
    target_ = owned_fd{};
    store_.discard(name_);
  });
  return has_freed;
}

// -- keeping -------------------------------------------------------------------

void file_keeper::prepare(std::vector<candidate> files) {
  if (files.empty())
    return;
  const auto problem = guarded([&] {
    const auto device = store_.device();
    auto growth = static_cast<int64_t>(writes_.contains(device) ? writes_.at(device) : 0);
    uint64_t total = 0;
    path_set directories;
    for (const auto& x : files) {
      total += cost_of(x, directories);
      add_directories_of(x.path, directories);
      growth -= x.status.st_dev == device && x.status.st_nlink == 1 ? x.status.st_blocks * 512 : 0;
    }
    request(total, growth);
  });
  first_obstacle_ = problem.message;
  if (is_short_)
    sort_by_priority(files);
  recent_directory directories;
  for (const auto& x : files)
    files_[x.path] = try_to_keep(directories.parent_of(x.path), x);
  sync();
}

// A file that has appeared or changed since `prepare` is kept on its own.
bool file_keeper::keep(int directory, const candidate& x) {
  if (!S_ISREG(x.status.st_mode) && !S_ISLNK(x.status.st_mode))
    return true;
  auto& known = files_[x.path];
  const auto& before = known.status;
  const auto is_unchanged = before.st_size == x.status.st_size && modified_of(before) == modified_of(x.status);
  if (!is_same_inode(before, x.status) || (known.is_link ? x.how == fate::overwritten : !is_unchanged)) {
    if (is_same_inode(before, x.status))
      take_back(known);
    if (const auto cost = cost_of(x, directories_); cost > allowance_ && !is_short_)
      guarded([&] { request(cost - allowance_, 0); });
    known = try_to_keep(directory, x);
    sync();
  }
  if (!std::exchange(known.is_displaced, true) && known.place.empty())
    lost_.add(x.path);
  if (const auto database = database_needed_by(directory, x);
      database && !known.place.empty() && !files_.contains(database->path))
    keep(directory, {database->path, database->status, fate::overwritten}); // a copy, because the live file may stay
  return !known.place.empty();
}

file_keeper::kept_file file_keeper::try_to_keep(int directory, const candidate& x) {
  check_stopped(stop_);
  kept_file result{x.status};
  const auto cost = cost_of(x, directories_);
  const auto obstacle = cost > allowance_ ? lack_of_space : guarded([&] { result = put(directory, x); }).message;
  if (result.place.empty()) {
    check_stopped(stop_);
    if (first_obstacle_.empty())
      first_obstacle_ = obstacle;
    return result;
  }
  allowance_ -= cost;
  add_directories_of(x.path, directories_);
  return result;
}

// Another link would let the kept file change, and a file of another user is restored in place. A link that exists
// already is that of an interrupted restore.
file_keeper::kept_file file_keeper::put(int directory, const candidate& x) {
  open_target(directory_of(x.path));
  const auto& st = x.status;
  const auto original = name_of(x.path);
  const auto may_link = x.how == fate::unlinked && st.st_nlink == 1 && (user_ == 0 || user_ == st.st_uid);
  const auto link_as = [&](const std::string& name) {
    return may_link && ::linkat(directory, original.c_str(), target_.get(), name.c_str(), 0) == 0;
  };
  if (link_as(original))
    return {st, target_place_ + original, true};
  auto is_link = false;
  const auto name = free_name(target_.get(), original, [&](const struct stat& other) {
    return is_link = x.how == fate::unlinked && is_same_inode(st, other);
  });
  is_link = is_link || (name != original && link_as(name));
  if (!is_link)
    copy(directory, x, name);
  return {st, target_place_ + name, is_link};
}

void file_keeper::copy(int directory, const candidate& x, const std::string& name) {
  const auto original = name_of(x.path);
  needs_sync_ = true;
  if (S_ISLNK(x.status.st_mode)) {
    if (::symlinkat(read_target(directory, original, x.path).c_str(), target_.get(), name.c_str()) != 0)
      fail("copy", x.path);
    return;
  }
  const auto from = open_file_by_force(directory, original);
  if (!from)
    fail("read", x.path);
  const owned_fd to{::openat(top_.get(), unfinished_copy, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  if (!to)
    fail("copy", x.path);
  if (const auto problem =
        guarded([&] { copy_content(from.get(), to.get(), static_cast<uint64_t>(x.status.st_size), x.path, stop_); })) {
    ::unlinkat(top_.get(), unfinished_copy, 0);
    throw trouble{problem.code, problem.message, true};
  }
  const std::array<timespec, 2> times{x.status.st_atim, x.status.st_mtim};
  if (::fchmod(to.get(), (x.status.st_mode & 0777U) | S_IRUSR) != 0 || ::futimens(to.get(), times.data()) != 0 ||
      ::renameat(top_.get(), unfinished_copy, target_.get(), name.c_str()) != 0)
    fail("copy", x.path);
}

void file_keeper::open_target(const std::string& path) {
  if (target_ && path == target_path_)
    return;
  target_ = owned_fd{};
  target_place_ = '.' + directory_of(path) + '/'; // usually, only the last directory is new
  auto at = open_below(top_.get(), target_place_, O_PATH, mount_points::cross);
  const auto missing = path_components(at ? name_of(path) : path);
  if (!at) {
    target_place_.clear();
    at = owned_fd{::openat(top_.get(), ".", O_PATH | O_CLOEXEC)};
  }
  for (const auto& part : missing) {
    auto exists = false;
    const auto name = free_name(at.get(), part, [&](const struct stat& st) { return exists = S_ISDIR(st.st_mode); });
    if (!exists && ::mkdirat(at.get(), name.c_str(), 0700) != 0)
      fail("create the copy of", path);
    at = owned_fd{::openat(at.get(), name.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    target_place_ += name + '/';
  }
  target_ = std::move(at);
  target_path_ = path;
}

void file_keeper::take_back(const kept_file& x) {
  if (!x.place.empty() && ::unlinkat(top_.get(), x.place.c_str(), 0) == 0)
    allowance_ += kept_size_of(x.status.st_blocks);
}

// A link needs none, because its file system stores it before the later removal.
void file_keeper::sync() {
  if (std::exchange(needs_sync_, false))
    ::syncfs(top_.get());
}

std::string file_keeper::finish() {
  auto has_kept_any = false;
  for (const auto& [path, x] : std::exchange(files_, {})) {
    has_kept_any = has_kept_any || (x.is_displaced && !x.place.empty());
    if (!x.is_displaced)
      take_back(x);
  }
  const auto unused = allowance_ + (has_kept_any ? 0 : directories_.size() * kept_files::block_bytes);
  if (std::exchange(is_open_, false))
    guarded([&] { store_.close(name_, unused); });
  guarded([&] { store_.trim(); });
  std::string result;
  if (const auto path = store_.path_of(name_); is_directory_path(path))
    add_remark(result, "the files that the restore displaced are kept in '" + path + "'");
  else if (has_kept_any)
    add_remark(result, std::string{"the files that the restore displaced were not kept: "} + lack_of_space);
  if (!lost_.empty())
    add_remark(result, "the restore could not keep " + lost_.describe("file", "files") + ": " + first_obstacle_);
  return result;
}

} // namespace overwatch::snapshots
