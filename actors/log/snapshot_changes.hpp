#pragma once

#include "actors/state/machine/partition_state.hpp"

namespace overwatch {

/// The entry that takes a subscriber from the settings and documents of `before` to those of `after`, which a Raft
/// snapshot has put in its place. Documents are in the order of their kinds and names.
applied_entry snapshot_changes(partition_id partition, const partition_state& before, const partition_state& after);

} // namespace overwatch
