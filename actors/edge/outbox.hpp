#pragma once

#include "actors/edge/effects.hpp"
#include "actors/seams/store.hpp"

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// An entry with what the node itself has to know of it.
struct outbox_entry {
  edge_entry entry;
  std::string boot{};   ///< of the machine, when it was written
  milliseconds skew{0}; ///< the node's clock minus its uptime, then
  std::string owner{};  ///< the value that is erased once it is acknowledged
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, outbox_entry& x) {
  return f(x.entry, x.boot, x.skew, x.owner);
}

/// The durable state of an edge node: named values, and the entries that the cluster has not acknowledged. Changes are
/// gathered and become durable together with `commit`. Blocks on the store. Not thread-safe.
///
/// Samples have a queue of their own, which is sent last and dropped first, oldest first. When the outbox is full
/// without them, it refuses what is not `essential`. Everything that it drops is counted.
class edge_outbox {
public:
  /// `limit`: bytes of all entries.
  edge_outbox(store& db, uint64_t limit);

  /// As of the last commit.
  edge_values values() const;

  /// None: erase.
  void set(const std::string& name, std::optional<std::string> value);

  /// Returns its key, or nothing if it was dropped.
  std::optional<std::string> add(const outbox_entry& x, bool essential = false);

  /// Likewise, for output of a task that the cluster does not know yet. It is not sent before `release`.
  std::optional<std::string> hold(const task_id& id, const outbox_entry& x);

  /// Appends the entries that are held for the task.
  void release(const task_id& id);

  /// Takes back a committed entry, unless it is gone.
  void erase(const std::string& key);

  /// False: the disk is full. The changes stay in memory until it succeeds, and new entries other than essential ones
  /// are limited to `memory_bytes`.
  bool commit(bool sync);

  /// While the disk is full, `next` also returns the entries in memory, and samples are accepted.
  void bypass_full_disk(bool allowed) { bypasses_ = allowed; }

  /// The oldest committed entries, about `batch_bytes` of them.
  std::vector<outbox_entry> next();

  /// Erases what `next` returned last, and the values that own these entries. Returns the names of those.
  std::vector<std::string> acknowledge();

  bool is_full() const { return bytes_ - sample_bytes_ >= limit_; }
  bool is_disk_full() const { return stuck_; }
  bool has_only_samples() const { return bytes_ == sample_bytes_ + held_bytes_; }
  uint64_t dropped() const { return dropped_; }

  static constexpr size_t batch_bytes = 256 << 10;
  static constexpr size_t memory_bytes = 4 << 20;

private:
  /// Passes the entries from `first` on whose keys begin with `prefix` to `visit`, until that returns false.
  void each(const std::string& prefix, const std::string& first, bool with_pending,
            const std::function<bool(const std::string& key, std::string_view value)>& visit) const;
  void discard(const std::string& key);
  bool make_room(size_t bytes, bool is_sample);
  bool drop_oldest_samples();
  std::string put(std::string prefix, std::string value);
  void remove(const std::string& key, size_t bytes);
  void count(const std::string& key, uint64_t bytes, bool adds);

  store& db_;
  uint64_t limit_;
  std::map<std::string, std::optional<std::string>> pending_; // by key; none: to erase
  uint64_t pending_bytes_ = 0;                                // of its entries
  bool bypasses_ = false;
  bool stuck_ = false;
  uint64_t last_number_ = 0;
  std::array<std::string, 2> fronts_; // no key of the two queues is smaller: scans skip the tombstones
  std::vector<std::pair<std::string, std::string>> sent_; // keys and owners
  uint64_t bytes_ = 0;
  uint64_t sample_bytes_ = 0;
  uint64_t held_bytes_ = 0;
  uint64_t dropped_ = 0;
  uint64_t stored_dropped_ = 0;
};

} // namespace overwatch
