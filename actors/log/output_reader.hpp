#pragma once

#include "actors/seams/store.hpp"
#include "messages/task_output.hpp"

namespace overwatch {

/// Reads one page of a task's replicated output from the store. Where lines were dropped, it inserts an entry that says
/// how many. Blocks; one call decodes a bounded amount of output.
///
/// `missing_attempts` is left empty: see `attempts_without_output`.
output_page read_output(const store_reader& db, partition_id partition, const output_request& x);

/// The attempts that keep their output but whose first line is not in the replicated state, in ascending order.
/// Attempt 0 has only the lines of an imported task that has not run.
std::vector<uint32_t> attempts_without_output(const store_reader& db, partition_id partition, const task_id& id);

} // namespace overwatch
