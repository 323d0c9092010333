#include "runtime/monitoring/monitors/sqlite_watch.hpp"

#include "config/text/digits.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/platform/system/low_priority.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <memory>
#include <system_error>
#include <utility>

namespace overwatch::monitors {

namespace {

using time_point = sqlite_watch::time_point;

constexpr int busy_ms = 100;
constexpr int steps_between_looks_at_the_clock = 10'000;
constexpr double bytes_per_megabyte = 1024 * 1024;
constexpr auto pause_after_a_spoiled_check = std::chrono::minutes{1};

struct sqlite_closer {
  void operator()(sqlite3* x) const { sqlite3_close(x); }
};

bool is_past(void* until) { return std::chrono::steady_clock::now() >= *static_cast<time_point*>(until); }

// SQLite's way to read a file as if nobody could change it: without locks, and without files beside it.
std::string quiet_address(const std::string& path) {
  std::string result = "file:";
  for (unsigned char c : path)
    if (std::isalnum(c) != 0 || std::strchr("/._-~", c) != nullptr)
      result.push_back(static_cast<char>(c));
    else
      result += '%' + strings::hex(c, 2);
  return result + "?immutable=1";
}

/// What shows that somebody wrote.
using file_marks = std::array<int64_t, 8>;

file_marks marks_of(const std::string& path) {
  file_marks result{};
  size_t i = 0;
  for (const auto* ending : {"", "-journal"}) {
    struct stat found {};
    if (::stat((path + ending).c_str(), &found) == 0)
      for (int64_t x : {int64_t{found.st_size}, int64_t{found.st_mtim.tv_sec}, int64_t{found.st_mtim.tv_nsec},
                        static_cast<int64_t>(found.st_ino)})
        result[i++] = x;
    i = 4;
  }
  return result;
}

std::optional<int64_t> size_of(const std::string& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 ? std::optional<int64_t>{found.st_size} : std::nullopt;
}

// A write that goes on, or that a crash has ended: the next user of the database takes it back.
bool is_half_written(const std::string& path) {
  auto journal = procfs::read_file(path + "-journal", 1);
  return (journal && !journal->empty() && journal->front() != '\0') || size_of(path + "-wal").value_or(0) > 0;
}

struct sqlite_answer {
  std::string text;  ///< first column of the first row
  std::string error; ///< empty: there is an answer
  bool is_busy = false;
  bool out_of_time = false;
};

sqlite_answer ask_sqlite(const std::string& path, bool quietly, const char* statement, time_point until) {
  sqlite3* raw = nullptr;
  auto flags = SQLITE_OPEN_READONLY | (quietly ? SQLITE_OPEN_URI : 0);
  auto code = sqlite3_open_v2((quietly ? quiet_address(path) : path).c_str(), &raw, flags, nullptr);
  std::unique_ptr<sqlite3, sqlite_closer> db{raw};
  sqlite_answer result;
  if (code == SQLITE_OK) {
    sqlite3_busy_timeout(raw, busy_ms);
    sqlite3_progress_handler(
      raw, steps_between_looks_at_the_clock, [](void* x) { return is_past(x) ? 1 : 0; }, &until);
    sqlite3_stmt* prepared = nullptr;
    code = sqlite3_prepare_v2(raw, statement, -1, &prepared, nullptr);
    if (code == SQLITE_OK && (code = sqlite3_step(prepared)) == SQLITE_ROW) {
      if (const auto* text = sqlite3_column_text(prepared, 0))
        result.text = reinterpret_cast<const char*>(text);
      code = SQLITE_OK;
    }
    sqlite3_finalize(prepared);
  }
  if (code != SQLITE_OK && code != SQLITE_DONE)
    result.error = raw == nullptr ? sqlite3_errstr(code) : sqlite3_errmsg(raw);
  result.is_busy = code == SQLITE_BUSY || code == SQLITE_LOCKED;
  result.out_of_time = code == SQLITE_INTERRUPT;
  return result;
}

} // namespace

void sqlite_watch::look(probe_finding& result, time_point until, turn& shared) {
  auto add = [&result](std::string_view name, std::optional<double> value, std::string note = {}) {
    result.values.push_back(measured(monitor_kind::database, name, value, std::move(note)));
  };
  if (access_error(path_, R_OK) == EACCES) {
    result.unreachable = true;
    result.problem = "the node's user has no permission to read " + path_;
    return;
  }
  struct stat found {};
  auto error = ::stat(path_.c_str(), &found) == 0 ? 0 : errno;
  if (error != 0 || !S_ISREG(found.st_mode)) {
    result.problem = path_ + (error == ENOENT ? " does not exist"
                              : error == 0    ? " is not a file"
                                              : " is not accessible");
    add("reachable", 0);
    return;
  }
  // With a log of changes readers and writers do not wait for each other: then it is read as any program would. Both
  // files are there while somebody uses it.
  auto log_size = size_of(path_ + "-wal");
  auto quietly = !log_size || ::access((path_ + "-shm").c_str(), R_OK | W_OK) != 0;
  auto began = std::chrono::steady_clock::now();
  auto marks = marks_of(path_);
  auto answer = ask_sqlite(path_, quietly, "SELECT count(*) FROM sqlite_master", until);
  auto took = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  auto spoiled = quietly && (marks != marks_of(path_) || is_half_written(path_));
  if (!answer.error.empty() && !answer.is_busy && !answer.out_of_time && !spoiled) {
    result.problem = path_ + " cannot be read: " + answer.error;
    add("reachable", 0);
    return;
  }
  if (check_every_.count() > 0 && began >= next_check_ && began < until)
    if (std::unique_lock lock{shared.mutex, std::try_to_lock})
      check(quietly, until, std::exchange(shared.is_first, false));
  add("reachable", 1, unchecked_);
  add("latency_ms", took);
  add("size_mb", static_cast<double>(found.st_size) / bytes_per_megabyte);
  if (log_size)
    add("wal_mb", static_cast<double>(*log_size) / bytes_per_megabyte);
  if (intact_)
    add("intact", *intact_ ? 1 : 0);
  if (intact_ == false)
    result.problem = path_ + " is corrupt: " + damage_;
}

void sqlite_watch::check(bool quietly, time_point until, bool is_first) {
  auto began = std::chrono::steady_clock::now();
  auto marks = marks_of(path_);
  sqlite_answer answer;
  try {
    run_at_low_priority([&] { answer = ask_sqlite(path_, quietly, "PRAGMA quick_check(1)", until); });
  } catch (const std::system_error& error) {
    answer.error = error.what();
    answer.is_busy = true;
  }
  auto now = std::chrono::steady_clock::now();
  next_check_ = now + check_every_;
  unchecked_.clear();
  if (answer.error.empty() && answer.text == "ok") {
    intact_ = true;
  } else if (answer.out_of_time && !is_first) {
    next_check_ = now; // others took the time: it comes before them at the next look
  } else if (answer.out_of_time) {
    unchecked_ = "the integrity check did not finish within the monitor's timeout";
  } else if (answer.is_busy || (quietly && (marks != marks_of(path_) || is_half_written(path_)))) {
    next_check_ = now + std::min<std::chrono::steady_clock::duration>(check_every_, pause_after_a_spoiled_check);
  } else {
    intact_ = false;
    damage_ = answer.error.empty() ? answer.text : answer.error;
    // Soon again, for who repairs it; a tenth of the time at most.
    next_check_ = now + std::min<std::chrono::steady_clock::duration>(check_every_, 10 * (now - began));
  }
}

} // namespace overwatch::monitors
