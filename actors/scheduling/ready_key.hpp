#pragma once

#include "messages/task.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

namespace overwatch {

/// How an attached worker runs a suspect: a task whose next loss would make it poison.
enum class isolation : uint8_t {
  none,
  draining, ///< nothing else starts beside it
  alone,    ///< and nothing else ran when it started
};

/// What an attempt takes of its node.
struct resource_demand {
  double cpu = 0; ///< share of the node
  double io = 0;
  uint64_t memory_mb = 0;
  isolation isolated = isolation::none;
  bool needs_free_slot = false; ///< it is never prefetched; see `may_prefetch`
  priority importance = priority::normal;

  bool takes_resources() const { return cpu > 0 || io > 0 || memory_mb > 0; }
};

/// A `shared_limit` of a task.
struct ready_limit {
  uint64_t name = 0; ///< a hash
  bool is_serial = false;
  bool is_rate = false;
};

/// Where a queued task stands within its lane, and what a decision about it needs.
struct ready_key {
  uint64_t order = 0;
  task_id id;
  timestamp queued{}; ///< since when it waits
  resource_demand demand{};
  std::shared_ptr<const task_placement> where{}; ///< null: anywhere
  std::string subsystem{};
  uint32_t losses = 0;  ///< attempts lost in a row
  uint64_t tenant = 0;  ///< see `tenant_hash_of`
  uint64_t arrival = 0; ///< in microseconds; unlike `order`, it can be compared between lanes in every format
  std::vector<ready_limit> limits{};
  bool is_undo = false;                     ///< it has `precedes_restores`
  bool has_run = false;                     ///< its next attempt is not the first
  std::shared_ptr<const std::string> pin{}; ///< its `pinned_version`; null: none
  bool needs_worker = true;                 ///< see `is_heady_task`

  bool is_older_than(const ready_key& y) const { return std::tie(arrival, id) < std::tie(y.arrival, y.id); }

  /// Null if the task has no limit with this name.
  const ready_limit* find_limit(uint64_t name) const {
    const auto found = std::ranges::find_if(limits, [&](const auto& x) { return x.name == name; });
    return found != limits.end() ? &*found : nullptr;
  }
};

inline bool operator<(const ready_key& x, const ready_key& y) {
  return x.order != y.order ? x.order < y.order : x.id < y.id;
}
inline bool operator==(const ready_key& x, const ready_key& y) { return x.order == y.order && x.id == y.id; }

/// Since when a tenant has waited for a start: an arrival, or a start. The smaller one goes first. Both are 0 while it
/// is unknown.
struct turn_time {
  uint64_t arrival = 0; ///< of a start: the newest arrival before it
  uint64_t start = 0;   ///< grows with the leader's starts; 0: this is an arrival

  bool operator<(const turn_time& y) const { return std::tie(arrival, start) < std::tie(y.arrival, y.start); }
};

} // namespace overwatch
