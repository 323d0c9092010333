#pragma once

#include "messages/task.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>

namespace overwatch {

/// Since `arrival_format`, the place in `task_state::order` is the task's arrival in microseconds, without the clock's
/// corrections and never below this. Earlier formats numbered rounds from 1, so their tasks stay in front.
inline constexpr uint64_t first_arrival = uint64_t{1} << 48;

/// Set in `task_state::order` while the task is offered by a limit under which other tenants wait behind it.
inline constexpr uint64_t contested_order_bit = uint64_t{1} << 54;

/// The same before `lock_order_format`. Such a task is in a ready queue of its own limits.
inline constexpr uint64_t older_contested_bit = uint64_t{1} << 55;
inline constexpr uint64_t contested_order_bits = contested_order_bit | older_contested_bit;

/// The place of a task that arrives at this time, which is without the clock's corrections.
inline uint64_t arrival_at(timestamp time) {
  return static_cast<uint64_t>(std::max(time.time_since_epoch().count(), static_cast<int64_t>(first_arrival)));
}

inline uint64_t arrival_in_order(uint64_t order) { return order & (contested_order_bit - 1); }

/// Names one ready queue of a task type. Its tasks fit the same workers, and only their tenants' turns order them.
struct ready_queue_id {
  priority importance = priority::normal;
  uint8_t rank = 0;          ///< see `task_rank`
  bool is_contested = false; ///< see `contested_order_bit`
  uint64_t constraints = 0;  ///< see `constraint_class_of`; with `older_contested_bit`, also the limits

  bool operator<(const ready_queue_id& y) const {
    return std::tie(importance, rank, is_contested, constraints) <
           std::tie(y.importance, y.rank, y.is_contested, y.constraints);
  }
};

/// Where a ready task is among those of its type. The tasks of one tenant in one queue are a lane.
struct ready_position {
  ready_queue_id queue{};
  uint64_t tenant = 0; ///< a hash of the fairness key
  uint64_t order = 0;
  task_id id{};
};

} // namespace overwatch
