#pragma once

#include "actors/interfaces/log.hpp"

/// Reads the ready index (`actors/state/tasks/ready_index.hpp`) for the task reader. These calls block.
namespace overwatch {

/// The page has only the positions of its tasks. Parts that `x.limit` leaves out are empty and not exhausted.
ready_page read_ready_positions(const store_reader& db, partition_id partition, const ready_request& x);

/// Finds the oldest task of a type among the first tasks of up to 4,096 lanes.
runnable_page read_runnable(const store_reader& db, partition_id partition);

} // namespace overwatch
