#pragma once

#include "actors/seams/store.hpp"
#include "messages/task_id.hpp"
#include "runtime/cli/client/cli.hpp"

#include <vector>

namespace overwatch {

/// Appends what is lost if a recovery leaves out this log entry. Fails with `invalid` if the store has no such entry
/// or has already applied it. It blocks.
caf::error list_lost_commands(const store& db, partition_id partition, uint64_t index, std::vector<lost_command>& out);

} // namespace overwatch
