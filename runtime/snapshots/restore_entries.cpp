#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/file_digest.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/restore.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <csignal>

/// What a restore does to a single entry.
namespace overwatch::snapshots {

namespace {

/// In `saved_entry::special`, beside the number of a device.
constexpr uint64_t block_device = 1ULL << 63;

timestamp time_of(const file_time& x) {
  return timestamp{std::chrono::seconds{x.seconds} + std::chrono::microseconds{x.nanoseconds / 1000}};
}

constexpr uint64_t max_in_place_bytes = 1 << 20;

/// Null if another process has the file open or mapped. Until it is closed, those that open it wait.
owned_fd open_if_unused(int directory, const std::string& name) {
  owned_fd file{::openat(directory, name.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  // They would otherwise end this process with SIGIO, whereas SIGURG is ignored.
  const auto is_unused =
    file && ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 && ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0;
  return is_unused ? std::move(file) : owned_fd{};
}

} // namespace

void restorer::count_change(bool was_there) { ++(was_there ? counts_.rewritten : counts_.recreated); }

bool restorer::claim(uint32_t number, const struct stat& st) {
  identity it{st.st_dev, st.st_ino};
  if (!claimed_.insert(it).second)
    return false;
  current_[number] = it;
  return true;
}

void restorer::restore_entry(const shared_directory& directory, uint32_t number) {
  check_stopped(stop_);
  const auto& x = x_.entries[number];
  const auto path = x_.path_of(number);
  auto st = look_at(directory->get(), x.name, path);
  if (selection_.only && !prepare_selected(directory->get(), number, st))
    return;
  if (!(st && is_untouched(x, *st)) && is_in_use(directory->get(), path, st))
    return;
  switch (x.kind) {
  case captured_kind::absent:
    return restore_absence(directory->get(), number, st.has_value());
  case captured_kind::socket:
    return restore_absence(directory->get(), number, st && !S_ISSOCK(st->st_mode));
  case captured_kind::directory:
    return restore_directory(directory, number, st);
  default:
    break;
  }
  if (x.link_of != no_entry)
    restore_link(directory->get(), number, st);
  else if (x.kind == captured_kind::file)
    restore_file(directory, number, st);
  else
    restore_node(directory->get(), number, st);
}

void restorer::restore_absence(int directory, uint32_t number, bool present) {
  if (!present)
    ++counts_.unchanged;
  else if (remove(directory, x_.entries[number].name, x_.path_of(number)))
    ++counts_.removed;
}

/// The kernel sets the time of a change (ctime) and no program can set it back: same thing, same time, same content.
/// Unless the change before the capture was so recent that one after it could have the same time. Or was made through
/// a mapping: the capture has written the pages out after `started`, so that the next store sets the time.
bool restorer::is_untouched(const saved_entry& x, const struct stat& st) const {
  return st.st_dev == x.device && st.st_ino == x.inode && changed_of(st) == x.changed &&
         static_cast<uint64_t>(st.st_size) == x.size && time_of(x.changed) + limits_.recent < x_.started;
}

owned_fd restorer::content_of(uint32_t number) const {
  auto file = open_file(content_.files(), content_name(number));
  if (!file)
    fail("read the snapshot file", content_name(number));
  return file;
}

/// `prepare` has compared most files already. To keep one that differs may have changed its ctime.
bool restorer::has_content(uint32_t number, int file, const struct stat& st) {
  const auto& x = x_.entries[number];
  const identity it{st.st_dev, st.st_ino};
  if (const auto known = compared_.find(number); known != compared_.end() && known->second.file == it &&
                                                 (!known->second.is_equal || known->second.changed == changed_of(st)))
    return known->second.is_equal;
  auto is_equal = true;
  if (x.place == content_place::alone)
    is_equal = same_content(content_of(number).get(), file, x.size, x_.path_of(number), stop_);
  else if (x.place != content_place::none)
    is_equal = content_.read_content(number, x) == read_piece(file, 0, x.size, x_.path_of(number));
  compared_[number] = {it, changed_of(st), is_equal};
  return is_equal;
}

bool restorer::set_metadata(int file, const file_metadata& x, const std::string& path) {
  auto is_inexact = false;
  const auto differed = put_back(file, x, path, &is_inexact);
  if (is_inexact)
    inexact_.add(path);
  return differed;
}

bool restorer::set_metadata(int directory, const std::string& name, uint32_t number) {
  const auto path = x_.path_of(number);
  auto is_inexact = false;
  const auto differed = put_back_unopened(directory, name, x_.entries[number].metadata, path, &is_inexact);
  if (is_inexact)
    inexact_.add(path);
  return differed;
}

void restorer::restore_file(const shared_directory& directory, uint32_t number, const std::optional<struct stat>& st) {
  const auto& x = x_.entries[number];
  auto path = x_.path_of(number);
  auto is_other = !st || !S_ISREG(st->st_mode) || claimed_.count({st->st_dev, st->st_ino}) != 0;
  if (!is_other && is_untouched(x, *st)) {
    claim(number, *st);
    ++counts_.unchanged;
    return;
  }
  if (!is_other && static_cast<uint64_t>(st->st_size) == x.size) {
    auto file = open_file_by_force(directory->get(), x.name);
    if (!file)
      fail("read", path);
    if (has_content(number, file.get(), *st)) {
      claim(number, *st);
      auto differed = set_metadata(file.get(), x.metadata, path);
      ++(differed ? counts_.rewritten : counts_.unchanged);
      if (differed)
        touched(directory->get());
      return;
    }
  }
  count_change(st.has_value());
  write_file(directory, number, is_other ? std::nullopt : st);
}

void restorer::fill(int file, uint32_t number) {
  const auto& x = x_.entries[number];
  const auto path = x_.path_of(number);
  if (x.place == content_place::alone)
    copy_content(content_of(number).get(), file, x.size, path, stop_);
  else if (x.place != content_place::none)
    write_content(file, content_.read_content(number, x), x.place == content_place::sparse, path);
  set_metadata(file, x.metadata, path);
}

/// `old` is the regular file that stands there, if it is no other entry.
void restorer::write_file(const shared_directory& directory, uint32_t number, const std::optional<struct stat>& old) {
  const auto& x = x_.entries[number];
  auto path = x_.path_of(number);
  if (old && suits_a_mount(directory->get(), number, *old) &&
      write_in_place(directory->get(), number, old, in_place::if_unused))
    return;
  waiting next;
  next.directory = directory;
  next.entry = number;
  next.temporary = temporary_name(number);
  ::unlinkat(directory->get(), next.temporary.c_str(), 0);
  next.file = owned_fd{
    ::openat(directory->get(), next.temporary.c_str(), O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
  struct stat st {};
  if (!next.file || ::fstat(next.file.get(), &st) != 0) {
    const auto error = errno;
    if (error != EACCES || !write_in_place(directory->get(), number, old, in_place::for_owner))
      fail("create", path, error);
    return;
  }
  auto file = next.file.get();
  auto& kept = queue_.emplace_back(std::move(next)); // an error removes it
  const auto has_owner = (st.st_uid == x.metadata.owner && st.st_gid == x.metadata.group) ||
                         ::fchown(file, x.metadata.owner, x.metadata.group) == 0;
  if (!has_owner && write_in_place(directory->get(), number, old, in_place::for_owner)) {
    ::unlinkat(directory->get(), kept.temporary.c_str(), 0);
    queue_.pop_back();
    return;
  }
  // No task of this user can have written that file, and its owner may need it.
  if (!has_owner && old && old->st_ino == x.inode && old->st_uid == x.metadata.owner && old->st_uid != ::geteuid())
    fail("restore the owner of", path, EPERM);
  fill(file, number);
  claim(number, st);
  unsynced_bytes_ += x.size;
  auto whole = std::move(kept);
  queue_.pop_back();
  wait(std::move(whole));
}

/// A bind mount of one file stays with its inode, so a container would keep what a rename displaces. The task has kept
/// this inode too. A connection to a database or a running program would not survive a change in place.
bool restorer::suits_a_mount(int directory, uint32_t number, const struct stat& st) const {
  const auto& x = x_.entries[number];
  if (std::string database; x.kind != captured_kind::file || x.link_of != no_entry || !S_ISREG(st.st_mode) ||
                            st.st_dev != x.device || st.st_ino != x.inode || st.st_nlink != 1 ||
                            std::max<uint64_t>(x.size, st.st_size) > max_in_place_bytes ||
                            is_sqlite_companion(x.name, database))
    return false;
  const auto file = open_if_unused(directory, x.name);
  return file && !is_sqlite_database(file.get()) && !is_database_in(captured_, x_.path_of(number));
}

/// It is not atomic. Returns false if it cannot be done, or would change another file through a new hard link.
/// `for_owner`: this process may write the file, but cannot replace it with one of the same owner.
bool restorer::write_in_place(int directory, uint32_t number, const std::optional<struct stat>& st, in_place why) {
  const auto& x = x_.entries[number];
  if (!st || (why == in_place::for_owner && st->st_uid != x.metadata.owner) ||
      (st->st_ino != x.inode && st->st_nlink > 1))
    return false;
  const auto path = x_.path_of(number);
  keeper_.keep(directory, {path, *st, file_keeper::fate::overwritten}); // it could not read a file under a lease
  const auto file = why == in_place::if_unused
                      ? open_if_unused(directory, x.name)
                      : owned_fd{::openat(directory, x.name.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  if (struct stat opened{}; !file || ::fstat(file.get(), &opened) != 0 || opened.st_ino != st->st_ino)
    return false;
  if (::ftruncate(file.get(), 0) != 0)
    fail("write", path);
  fill(file.get(), number);
  if (why == in_place::for_mount && ::fsync(file.get()) != 0) // it may be on another file system than its directory
    fail("write", path);
  claim(number, *st);
  touched(directory);
  return true;
}

bool restorer::is_same_node(int directory, const saved_entry& x, const struct stat& st, const std::string& path) const {
  if (kind_of(st) != x.kind || claimed_.count({st.st_dev, st.st_ino}) != 0)
    return false;
  if (x.kind == captured_kind::symlink)
    return read_target(directory, x.name, path) == x.target;
  saved_entry current;
  describe(st, current);
  return current.special == x.special;
}

/// Links, FIFOs, devices.
void restorer::restore_node(int directory, uint32_t number, const std::optional<struct stat>& st) {
  const auto& x = x_.entries[number];
  auto path = x_.path_of(number);
  if (st && is_same_node(directory, x, *st, path)) {
    claim(number, *st);
    auto differed = set_metadata(directory, x.name, number);
    ++(differed ? counts_.rewritten : counts_.unchanged);
    if (differed)
      touched(directory);
    return;
  }
  auto temporary = temporary_name(number);
  ::unlinkat(directory, temporary.c_str(), 0);
  make_node(directory, temporary, number);
  set_metadata(directory, temporary, number);
  put_in_place(directory, temporary, number);
  if (auto made = look_at(directory, x.name, path))
    claim(number, *made);
  count_change(st.has_value());
}

void restorer::make_node(int directory, const std::string& temporary, uint32_t number) {
  const auto& x = x_.entries[number];
  auto made = -1;
  if (x.kind == captured_kind::symlink) {
    made = ::symlinkat(x.target.c_str(), directory, temporary.c_str());
  } else {
    auto type = x.kind == captured_kind::fifo ? S_IFIFO : (x.special & block_device) != 0 ? S_IFBLK : S_IFCHR;
    made = ::mknodat(directory, temporary.c_str(), type | 0600, static_cast<dev_t>(x.special & ~block_device));
  }
  if (made != 0)
    fail("create", x_.path_of(number));
}

void restorer::restore_link(int directory, uint32_t number, const std::optional<struct stat>& st) {
  const auto& x = x_.entries[number];
  auto path = x_.path_of(number);
  if (st && current_[x.link_of] == identity{st->st_dev, st->st_ino}) {
    ++counts_.unchanged;
    return;
  }
  flush(); // the first one must be under its name
  auto first = x_.path_of(x.link_of);
  auto beside = open_directory(directory_of(first), O_PATH);
  if (!beside)
    fail_to_open_directory(directory_of(first), errno);
  auto temporary = temporary_name(number);
  ::unlinkat(directory, temporary.c_str(), 0);
  if (::linkat(beside.get(), x_.entries[x.link_of].name.c_str(), directory, temporary.c_str(), 0) != 0)
    fail("link", path);
  put_in_place(directory, temporary, number);
  count_change(st.has_value());
}

} // namespace overwatch::snapshots
