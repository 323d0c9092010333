#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace rocksdb {
class Snapshot;
} // namespace rocksdb

namespace overwatch {

class rocks_store;
struct rocks_database;

/// Whether the Raft log or the state refers to a shared value, in `view`.
bool is_value_used(const rocks_database& database, uint64_t number, const rocksdb::Snapshot* view);

/// Frees the space of shared values (see `shared_values.hpp`) by deleting whole SST files; no value gets a tombstone.
///
/// A sample of its values shows how much of a file is still in use. If that is less than half, the owners of the rest
/// get ordinary values, and the file is deleted once that is durable and all earlier readers have ended. So the files
/// hold at most about twice the live data, and what outlives its neighbours is copied once.
///
/// Thread-safe. `step` and `run_fully` block, and wait for each other.
class value_sweep {
public:
  explicit value_sweep(rocks_store& store) : store_{store} {}

  /// Examines the next few files. Returns true if it should be called again in about a second. It costs nothing while
  /// nothing is erased. A file that is partly in use must have been so for some seconds, because the rest often
  /// follows.
  bool step(const std::function<bool()>& stop);

  /// Examines all files, and frees each at once. A file is left alone if the disk has no room for its live values.
  void run_fully(const std::function<bool()>& stop);

  /// Ensures that no value in an SST file gets a new owner, and returns the first number behind those values.
  uint64_t close_offers();

  /// Waits a moment for the readers that have begun so far. Returns false if one of them is still active.
  bool outwait_readers(const std::function<bool()>& stop);

  /// A write may have ended the use of a shared value, or added a file.
  void note_change() { has_changed_ = true; }

  /// About how many bytes of shared values the state refers to, as of the latest look at each file. Values that it has
  /// not looked at count in full.
  uint64_t state_bytes() const;

private:
  struct value_file {
    uint64_t first = 0; // number
    uint64_t last = 0;  // likewise
    uint64_t stored_bytes = 0;
  };
  struct usage {
    uint64_t all_bytes = 0; // before compression
    uint64_t live_bytes = 0;
    uint64_t state_bytes = 0;
  };
  struct known_file {
    uint64_t state_bytes = 0;
    std::optional<std::chrono::steady_clock::time_point> sparse_since;
    bool is_released = false; // it has no owners, and waits for its deletion
  };
  struct released_files {
    std::vector<value_file> files;
    std::weak_ptr<const void> readers; // that began before the release
  };

  std::vector<value_file> list_files();
  usage measure(const value_file& file) const;
  bool examine(const value_file& file, std::chrono::seconds patience, const std::function<bool()>& stop);
  bool release(const value_file& file, const std::function<bool()>& stop);
  void delete_released();

  rocks_store& store_;
  std::atomic<bool> has_changed_{true};
  std::atomic<uint64_t> state_bytes_{0};    // in the files that were listed
  std::atomic<uint64_t> first_unlisted_{0}; // the number behind those
  std::mutex mutex_;                        // guards what follows
  std::map<uint64_t, known_file> known_;    // by first number
  std::optional<uint64_t> next_;            // where the current pass continues
  std::vector<value_file> not_durable_;     // released, but a crash would undo that
  std::deque<released_files> waiting_;      // in the order of their pins; the files may be none
};

} // namespace overwatch
