#pragma once

#include "runtime/snapshots/kept_files.hpp"
#include "runtime/snapshots/path_stamps.hpp"
#include "runtime/snapshots/path_tally.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

namespace overwatch::snapshots {

/// Keeps the files that one restore removes or overwrites, under their absolute paths in a directory of `kept_files`.
/// It links a file if nothing else can reach it afterwards, and otherwise copies it.
///
/// Invariants: a kept file is durable before its original goes, and is never overwritten: a further version gets the
/// suffix `.~N~`. A file that cannot be kept is reported, and is no error.
///
/// Not thread-safe. It blocks, and throws `trouble` only when `stop` says so.
class file_keeper {
public:
  enum class fate : uint8_t { unlinked, overwritten };

  struct candidate {
    std::string path;
    struct stat status {};
    fate how = fate::unlinked;
  };

  /// `work` returns the stamps of the paths that are as the work has left them. It is called only if space is short.
  file_keeper(kept_files& store, std::string name, std::function<path_stamps()> work, const stop_check& stop)
    : store_{store}, name_{std::move(name)}, work_{std::move(work)}, stop_{stop} {}
  file_keeper(const file_keeper&) = delete;
  file_keeper(file_keeper&&) = delete;
  file_keeper& operator=(const file_keeper&) = delete;
  file_keeper& operator=(file_keeper&&) = delete;
  ~file_keeper() = default;

  /// The restore is going to write so many bytes to that device.
  void expect_write(uint64_t device, uint64_t bytes) { writes_[device] += bytes; }

  /// Keeps the files that the restore is going to displace, with one sync. If not all fit, those of others go first,
  /// and then the smallest. If the work is not known, the newest do.
  void prepare(std::vector<candidate> files);

  /// Call it right before a file is displaced. Returns whether it is kept, or has no content to keep.
  bool keep(int directory, const candidate& x);

  /// The restore has run out of space. Removes older kept files, or else its own. False if nothing is left to remove.
  bool give_up_space();

  /// Call it once, also after an error. Removes the files that were prepared and not displaced, and returns a remark.
  std::string finish();

private:
  struct kept_file {
    struct stat status {}; // of the original
    std::string place{};   // below the directory; empty: it could not be kept
    bool is_link = false;
    bool is_displaced = false;
  };

  static uint64_t cost_of(const candidate& x, const path_set& directories);
  void request(uint64_t bytes, int64_t growth);
  void sort_by_priority(std::vector<candidate>& files) const;
  kept_file try_to_keep(int directory, const candidate& x);
  kept_file put(int directory, const candidate& x);
  void copy(int directory, const candidate& x, const std::string& name);
  void open_target(const std::string& path);
  void take_back(const kept_file& x);
  void sync();

  kept_files& store_;
  std::string name_;
  std::function<path_stamps()> work_;
  const stop_check& stop_;
  std::map<uint64_t, uint64_t> writes_; // bytes by device
  uid_t user_ = ::geteuid();
  owned_fd top_;
  bool is_open_ = false;
  bool is_short_ = false; // it got less than it asked for, so it asks no more
  bool needs_sync_ = false;
  uint64_t allowance_ = 0; // granted and not used
  std::unordered_map<std::string, kept_file> files_;
  path_set directories_;    // that have been paid for
  std::string target_path_; // the original of the directory that is open
  std::string target_place_;
  owned_fd target_;
  path_tally lost_;
  std::string first_obstacle_;
};

} // namespace overwatch::snapshots
