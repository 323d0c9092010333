#pragma once

#include "actors/seams/store.hpp"
#include "messages/task_id.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>

namespace overwatch {

/// Finds out whether another task is parked in front of a place, so that the tasks of a key start in order. Reads the
/// `b` keys of the store together with the changes that are not written yet; writes nothing itself.
class parked_order {
public:
  parked_order(const store_reader& base, partition_id partition) : base_{base}, partition_{partition} {}

  void add(const std::string& reason, uint64_t rank, const task_id& id);
  void remove(const std::string& reason, uint64_t rank, const task_id& id);

  /// No task is parked for this reason any more.
  void forget(const std::string& reason) { lower_bounds_.erase(reason); }

  /// True if a task with a lower rank, or the same rank and a lower id, is parked for the reason.
  bool has_before(const std::string& reason, uint64_t rank, const task_id& id);

  /// The changes so far are part of flush `number`.
  void flush(uint64_t number) { next_flush_ = number + 1; }

  /// Flush `number` and all before it are in the store.
  void flushed(uint64_t number);

private:
  struct change {
    bool parked = false;
    uint64_t flush_number = 0;
  };

  // No parked task of a reason has a lower key. Saves seeking over the tombstones of tasks that have started.
  struct lower_bound {
    std::string key;
    bool exact = false; // that task is parked
  };

  std::string first_from(const std::string& first, const std::string& last) const;

  const store_reader& base_;
  partition_id partition_;
  std::map<std::string, change> changes_; // by key of the store
  std::unordered_map<std::string, lower_bound> lower_bounds_;
  uint64_t next_flush_ = 1;
};

} // namespace overwatch
