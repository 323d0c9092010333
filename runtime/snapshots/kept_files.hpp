#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace overwatch::snapshots {

/// The directories in which restores keep the files that they displace: one for each snapshot. It decides how much
/// they may hold and when they go, and `file_keeper` fills them.
///
/// Invariants: together they take at most `max_bytes`. They go oldest first, but never while they are open. The disk
/// is the only record: the sizes are measured on first use and every hour, because a process may still write to a file.
///
/// Thread-safe. It blocks, and throws `trouble`.
class kept_files {
public:
  static constexpr std::chrono::days kept_for{30};

  /// What a directory or a small file is taken to occupy.
  static constexpr uint64_t block_bytes = 4096;

  struct limits {
    uint64_t max_bytes = 0;
    uint64_t reserved_bytes = 0; ///< of their disk, which they leave free
  };

  /// Touches nothing.
  kept_files(std::string store, limits x) : store_{std::move(store)}, limits_{x} {}

  /// The absolute path of a snapshot's directory, which need not exist.
  std::string path_of(const std::string& name) const;

  /// The number of the device that they are on.
  uint64_t device() const;

  /// Opens the directory, creates it if necessary, and grants it up to `wanted` more bytes. It evicts older ones for
  /// that, unless this one would exceed `max_bytes` by itself. `growth` is what the restore adds to the disk otherwise.
  struct grant {
    owned_fd directory;
    uint64_t bytes = 0;
  };
  grant open(const std::string& name, uint64_t wanted, int64_t growth);

  /// Returns what was granted and not used. A directory that has used nothing is removed.
  void close(const std::string& name, uint64_t unused);

  /// Removes a directory, even if it is open.
  void discard(const std::string& name);

  /// Removes what has expired or exceeds a limit, as if `needed` more bytes were on the disk. Returns whether it
  /// removed anything.
  bool trim(uint64_t needed = 0);

private:
  struct directory {
    timestamp kept_at;
    uint64_t bytes = 0;
    bool is_open = false;
  };

  std::string top() const { return store_ + "/kept.d"; }
  void measure();
  int64_t room_in_limit() const;
  int64_t room_on_disk() const;
  std::optional<std::string> oldest() const;
  void remove(const std::string& name);

  std::string store_;
  limits limits_;
  std::mutex mutex_;
  std::map<std::string, directory> directories_;
  std::optional<std::chrono::steady_clock::time_point> measured_at_;
};

/// What a file with so many blocks of 512 bytes is taken to occupy.
inline uint64_t kept_size_of(int64_t blocks) {
  return std::max(kept_files::block_bytes, static_cast<uint64_t>(blocks) * 512);
}

} // namespace overwatch::snapshots
