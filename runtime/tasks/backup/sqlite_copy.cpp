#include "runtime/tasks/backup/sqlite_copy.hpp"

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>

#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <thread>

namespace overwatch::backup {

namespace {

constexpr int step_pages = 1024;
constexpr int busy_ms = 200;       // a cancel is noticed between two of them
constexpr int max_busy_steps = 50; // in a row: somebody holds the database for ten seconds
constexpr int max_restarts = 3;    // a write of another process begins the copy again; then it is done in one step
constexpr int max_quiet_tries = 3;
constexpr std::chrono::milliseconds tick{20}; // two changes within one may have the same time

constexpr off_t version_offset = 18; // in the database: 2 says that it has a log beside it (WAL)
constexpr off_t lock_offset = 0x4000'0000;
constexpr off_t lock_bytes = 512;

struct closer {
  void operator()(sqlite3* x) const { sqlite3_close(x); }
};
using database = std::unique_ptr<sqlite3, closer>;

std::string open(const std::string& path, int flags, database& result) {
  sqlite3* raw = nullptr;
  auto code = sqlite3_open_v2(path.c_str(), &raw, flags | SQLITE_OPEN_NOFOLLOW, nullptr);
  result.reset(raw);
  if (code != SQLITE_OK)
    return sqlite3_errmsg(raw);
  sqlite3_busy_timeout(raw, busy_ms);
  return {};
}

/// With SQLite's online backup.
std::string copy_online(const std::string& from, const std::string& to, const stop_check& stop) {
  database source;
  database target;
  if (auto error = open(from, SQLITE_OPEN_READONLY, source); !error.empty())
    return error;
  if (auto error = open(to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, target); !error.empty())
    return error;
  // The copy is read once and removed: nothing of it has to survive a crash.
  sqlite3_exec(target.get(), "PRAGMA synchronous=OFF; PRAGMA journal_mode=OFF", nullptr, nullptr, nullptr);
  auto* backup = sqlite3_backup_init(target.get(), "main", source.get(), "main");
  if (backup == nullptr)
    return sqlite3_errmsg(target.get());
  std::unique_ptr<sqlite3_backup, int (*)(sqlite3_backup*)> guard{backup, &sqlite3_backup_finish};
  int busy = 0;
  int restarts = 0;
  int left_before = 0;
  for (;;) {
    check_stopped(stop);
    auto code = sqlite3_backup_step(backup, restarts < max_restarts ? step_pages : -1);
    if (code == SQLITE_DONE)
      break;
    auto is_busy = code == SQLITE_BUSY || code == SQLITE_LOCKED;
    if (code != SQLITE_OK && !is_busy)
      return sqlite3_errstr(code);
    busy = is_busy ? busy + 1 : 0;
    if (busy > max_busy_steps)
      return "it is locked by another process";
    auto left = sqlite3_backup_remaining(backup);
    if (!is_busy && left_before != 0 && left >= left_before)
      ++restarts;
    left_before = left;
  }
  auto code = sqlite3_backup_finish(guard.release());
  return code == SQLITE_OK ? std::string{} : sqlite3_errstr(code);
}

// -- a database that nobody uses ------------------------------------------------------

bool has_wal(int file) {
  char version = 0;
  return ::pread(file, &version, 1, version_offset) == 1 && version == 2;
}

/// A journal whose begin is not zeros: what a crash has left, or a transaction that goes on.
bool has_journal(const sqlite_source& x) {
  owned_fd journal{::openat(x.directory, (x.name + "-journal").c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
  char first = 0;
  return journal && ::pread(journal.get(), &first, 1, 0) == 1 && first != 0;
}

/// With a log each connection holds a lock all the time, else while it reads or writes.
bool is_in_use(int file) {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_start = lock_offset;
  lock.l_len = lock_bytes;
  return ::fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/// The files of a database, by their endings, with what shows a change.
using file_states = std::map<std::string, std::array<int64_t, 6>>;

file_states states_of(const sqlite_source& x) {
  file_states result;
  for (std::string ending : {"", "-journal", "-wal"}) {
    struct stat st {};
    if (::fstatat(x.directory, (x.name + ending).c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
      result[ending] = {static_cast<int64_t>(st.st_ino),
                        st.st_size,
                        st.st_mtim.tv_sec,
                        st.st_mtim.tv_nsec,
                        st.st_ctim.tv_sec,
                        st.st_ctim.tv_nsec};
  }
  return result;
}

/// False when somebody changed them meanwhile.
bool copy_files(const sqlite_source& from, int aside, const std::string& name, const stop_check& stop) {
  auto before = states_of(from);
  std::this_thread::sleep_for(tick); // from here on a change has another time
  if (states_of(from) != before)
    return false;
  for (const auto& [ending, state] : before) {
    owned_fd source{
      ::openat(from.directory, (from.name + ending).c_str(), O_RDONLY | O_NOFOLLOW | O_NOATIME | O_CLOEXEC)};
    if (!source && errno == EPERM) // another's file
      source = owned_fd{::openat(from.directory, (from.name + ending).c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
    owned_fd copy{::openat(aside, (name + ending).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600)};
    if (!source || !copy)
      fail("copy", from.path + ending);
    snapshots::copy_content(source.get(), copy.get(), static_cast<uint64_t>(state[1]), from.path + ending, stop);
  }
  return states_of(from) == before && !is_in_use(from.file);
}

/// Puts into the database what lies beside it, as its next user would.
std::string mend(const std::string& path) {
  database copy;
  if (auto error = open(path, SQLITE_OPEN_READWRITE, copy); !error.empty())
    return error;
  char* text = nullptr;
  auto code = sqlite3_exec(copy.get(),
                           "PRAGMA locking_mode=EXCLUSIVE; PRAGMA synchronous=OFF; SELECT count(*) FROM sqlite_master;"
                           "PRAGMA wal_checkpoint(TRUNCATE)",
                           nullptr, nullptr, &text);
  std::string error = code == SQLITE_OK ? "" : text != nullptr ? text : sqlite3_errstr(code);
  sqlite3_free(text);
  return error;
}

} // namespace

std::string copy_sqlite_database(const sqlite_source& from, int aside, const std::string& aside_path,
                                 const std::string& name, const stop_check& stop) {
  auto path = aside_path + "/" + name;
  auto drop_companions = [&] {
    for (auto ending : snapshots::sqlite_companions)
      ::unlinkat(aside, (name + std::string{ending}).c_str(), 0);
  };
  for (int i = 0; i < max_quiet_tries && (has_wal(from.file) || has_journal(from)) && !is_in_use(from.file); ++i) {
    check_stopped(stop);
    try {
      if (!copy_files(from, aside, name, stop))
        continue;
    } catch (const std::exception& error) {
      check_stopped(stop);
      drop_companions();
      return error.what();
    }
    auto error = mend(path);
    drop_companions();
    return error;
  }
  drop_companions();
  ::unlinkat(aside, name.c_str(), 0);
  return copy_online(from.path, path, stop);
}

} // namespace overwatch::backup
