#include "runtime/storage/data_directory.hpp"

#include "actors/state/values/format.hpp"
#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "messages/error_code.hpp"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <optional>
#include <poll.h>
#include <string_view>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <vector>

namespace fs = std::filesystem;

namespace overwatch {

namespace {

constexpr std::string_view format_prefix = "overwatch-store ";

// A node that was killed while it started a command leaves a child that holds its lock until it runs the program.
constexpr int lock_attempts = 100;
constexpr int lock_pause_ms = 20;

std::string reason() { return std::strerror(errno); }

caf::error unusable(const fs::path& path, const std::string& why) {
  return make_error(ec::invalid,
                    "the data directory " + path.string() + " cannot be used: " + why +
                      ". Choose another directory with --data-dir, or fix its owner and permissions",
                    "node.data_dir");
}

caf::error write_failed(const fs::path& path, int error) {
  if (error == ENOSPC)
    return make_error(ec::no_space, "the disk of " + path.string() + " is full: free some space and start again");
  return unusable(path.parent_path(), "cannot write " + path.filename().string() + ": " + std::strerror(error));
}

/// Replaces FORMAT, durably.
caf::error write_format(const fs::path& directory, uint32_t version) {
  auto text = std::string{format_prefix} + std::to_string(version) + "\n";
  if (!write_atomically(directory / "FORMAT", text))
    return write_failed(directory / "FORMAT", errno);
  return caf::none;
}

/// Who wrote its process id and still runs; empty when nobody does.
std::string holder_of(int fd) {
  char text[32] = {};
  if (::pread(fd, text, sizeof(text) - 1, 0) <= 0)
    return {};
  auto pid = std::atoi(text);
  return pid > 0 && (::kill(pid, 0) == 0 || errno == EPERM) ? " (process " + std::to_string(pid) + ")" : std::string{};
}

/// Locks `node.pid`, which is open as `fd`.
caf::error lock_pid_file(const fs::path& directory, int fd) {
  for (int i = 0; i < lock_attempts; ++i) {
    if (::flock(fd, LOCK_EX | LOCK_NB) == 0)
      return caf::none;
    if (!holder_of(fd).empty())
      break;
    ::poll(nullptr, 0, lock_pause_ms);
  }
  return make_error(ec::conflict,
                    "the data directory " + directory.string() + " is in use by another node" + holder_of(fd) +
                      ". Stop that node, or choose another data directory with --data-dir",
                    "node.data_dir");
}

} // namespace

caf::expected<std::optional<uint32_t>> read_storage_version(const fs::path& directory) {
  std::error_code failed;
  if (fs::exists(directory / "FORMAT", failed)) {
    std::ifstream file{directory / "FORMAT"};
    std::string line;
    std::getline(file, line);
    std::string_view text{line};
    bool ours = text.substr(0, format_prefix.size()) == format_prefix && text.size() > format_prefix.size() &&
                text.size() <= format_prefix.size() + 9 &&
                text.find_first_not_of("0123456789", format_prefix.size()) == std::string_view::npos;
    auto version = ours ? static_cast<uint32_t>(std::stoul(line.substr(format_prefix.size()))) : 0;
    if (version == 0)
      return make_error(ec::internal, "the file FORMAT in " + directory.string() + " is damaged: expected the line \"" +
                                        std::string{format_prefix} + "<version>\". Nothing was changed. Restore a " +
                                        "backup, or start with another data directory (--data-dir)");
    if (version > newest_format)
      return make_error(ec::invalid,
                        "the store in " + directory.string() + " has format " + std::to_string(version) +
                          ", written by a newer Overwatch; this version supports formats up to " +
                          std::to_string(newest_format) + ". Nothing was changed. Install the newer " +
                          "version, or choose another data directory with --data-dir",
                        "node.data_dir");
    return std::optional<uint32_t>{version};
  }
  const auto [entries, unreadable] = list_directory(directory);
  for (const auto& entry : entries) {
    auto name = entry.filename().string();
    // What an interrupted first start leaves, what the process itself makes, and what a mount point has.
    if (name != "rocks.new" && name != "FORMAT.new" && name != "lost+found" && name.rfind("node.", 0) != 0)
      return unusable(directory,
                      "it is not an Overwatch data directory (no FORMAT file) and not empty (it contains \"" + name +
                        "\")");
  }
  if (unreadable)
    return unusable(directory, unreadable.message());
  return std::optional<uint32_t>{};
}

caf::expected<std::unique_ptr<data_directory>> data_directory::claim(const std::string& path, uint32_t format,
                                                                     const create_function& create) {
  auto directory = fs::absolute(path).lexically_normal();
  std::error_code failed;
  if (!fs::exists(directory, failed)) {
    fs::create_directories(directory.parent_path(), failed);
    if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST)
      return unusable(directory, "it is missing and cannot be created: " + reason());
  }
  if (!fs::is_directory(directory, failed))
    return unusable(directory, "it is not a directory");
  // Looked at before the lock, so that what is not ours stays untouched; and again with it, because another node
  // may have been at work in between.
  if (auto version = read_storage_version(directory); !version)
    return version.error();
  owned_fd lock{::open((directory / "node.pid").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!lock)
    return write_failed(directory / "node.pid", errno);
  if (auto error = lock_pid_file(directory, lock.get()))
    return error;
  std::unique_ptr<data_directory> result{new data_directory{directory, std::move(lock)}};
  auto version = read_storage_version(directory);
  if (!version)
    return version.error();
  result->format_ = version->value_or(0);
  result->written_format_ = format;
  if (auto error = *version ? caf::error{} : result->make_store(create))
    return error;
  if (auto error = result->adopt_new_store()) // also if a crash has interrupted an earlier start just before this step
    return error;
  return result;
}

data_directory::~data_directory() {
  if (announced_) [[maybe_unused]]
    auto ignored = ::ftruncate(lock_.get(), 0);
}

void data_directory::announce() {
  auto text = std::to_string(::getpid()) + "\n";
  announced_ = true;
  // Best effort, for a message only: the lock is what counts.
  [[maybe_unused]] bool done =
    ::ftruncate(lock_.get(), 0) == 0 && ::pwrite(lock_.get(), text.data(), text.size(), 0) > 0;
}

caf::error data_directory::make_store(const create_function& create) {
  auto fresh = path_ / "rocks.new";
  std::error_code failed;
  fs::remove_all(fresh, failed);
  if (failed)
    return write_failed(fresh, failed.value());
  if (auto error = create(fresh.string()))
    return error;
  // Once FORMAT is there, rocks.new is known to be complete.
  return raise_format();
}

caf::error data_directory::adopt_new_store() const {
  std::error_code failed;
  if (fs::exists(database_path(), failed) || !fs::exists(path_ / "rocks.new", failed))
    return caf::none;
  if (::rename((path_ / "rocks.new").c_str(), database_path().c_str()) != 0 || !sync_directory(path_))
    return write_failed(database_path(), errno);
  return caf::none;
}

caf::error data_directory::raise_format() {
  if (format_ == written_format_)
    return caf::none;
  if (auto error = write_format(path_, written_format_))
    return error;
  format_ = written_format_;
  return caf::none;
}

caf::expected<std::string> data_directory::replace_store(const create_function& create) {
  auto aside = (path_ / "node.unused-XXXXXX").string();
  if (::mkdtemp(aside.data()) == nullptr)
    return write_failed(aside, errno);
  if (auto error = write_format(aside, format_))
    return error;
  if (auto error = make_store(create))
    return error;
  if (::rename(database_path().c_str(), (aside + "/rocks").c_str()) != 0 || !sync_directory(aside))
    return write_failed(aside + "/rocks", errno);
  if (auto error = adopt_new_store())
    return error;
  return aside;
}

uint64_t data_directory::free_bytes() const {
  struct statvfs disk = {};
  if (::statvfs(path_.c_str(), &disk) != 0)
    return 0;
  return uint64_t{disk.f_bavail} * disk.f_frsize;
}

uint64_t data_directory::used_bytes() const {
  uint64_t result = 0;
  for (const auto& path : {database_path(), staging_path()}) {
    std::error_code failed;
    auto files = fs::recursive_directory_iterator{path, failed};
    for (; !failed && files != fs::recursive_directory_iterator{}; files.increment(failed)) {
      struct stat file = {}; // of a file that is deleted meanwhile nothing is counted
      if (::stat(files->path().c_str(), &file) == 0 && S_ISREG(file.st_mode))
        result += static_cast<uint64_t>(file.st_blocks) * 512;
    }
  }
  return result;
}

} // namespace overwatch
