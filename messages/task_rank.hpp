#pragma once

#include "messages/further_fields.hpp"

#include <cstdint>

namespace overwatch {

/// A finer, strict priority for APIs that have more levels than `priority`: 1 to 255, lower starts first. Among the
/// queued tasks of one type in one partition, a ranked task starts before those of its priority that have a higher
/// rank, and before all tasks of a lower priority, however long they have waited. An unranked task has rank 0.
inline constexpr further_field<uint8_t> task_rank{4};

/// The rank is the top byte of `task_state::order`; the other bits hold the task's place in its queue.
inline constexpr unsigned order_rank_shift = 56;

inline uint64_t ranked_order(uint8_t rank, uint64_t place) { return (uint64_t{rank} << order_rank_shift) | place; }
inline uint64_t place_in_order(uint64_t order) { return order & ((uint64_t{1} << order_rank_shift) - 1); }
inline bool is_ranked_order(uint64_t order) { return order != place_in_order(order); }

} // namespace overwatch
