#pragma once

#include "messages/task.hpp"

#include <cstdint>
#include <memory>
#include <string>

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
};

/// Where a queued task stands within its type and priority, and what a decision about it needs.
struct ready_key {
  uint64_t order = 0;
  task_id id;
  timestamp queued{}; ///< since when it waits
  resource_demand demand{};
  std::shared_ptr<const task_placement> where{}; ///< null: anywhere
  std::string subsystem{};
  uint32_t losses = 0;      ///< attempts lost in a row
  bool serial = false;      ///< see `shared_limit::is_serial`
  uint64_t constraints = 0; ///< see `constraint_class_of`
  uint64_t tenant = 0;      ///< a hash of its fairness key
  uint64_t limits = 0;      ///< a hash of the names of its limits
};

inline bool operator<(const ready_key& x, const ready_key& y) {
  return x.order != y.order ? x.order < y.order : x.id < y.id;
}
inline bool operator==(const ready_key& x, const ready_key& y) { return x.order == y.order && x.id == y.id; }

} // namespace overwatch
