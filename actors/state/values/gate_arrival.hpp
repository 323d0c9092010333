#pragma once

#include "messages/task.hpp"

namespace overwatch {

/// When a retry, a delayed task or a dependent task reached a closed gate without having been queued. It waits behind
/// the tasks that were eligible before then. The state machine sets it, from `turns_format` until `gate_place` replaces
/// it.
inline constexpr further_field<timestamp> reached_gate_at{137};

/// The arrival with which a task was parked at a gate. It orders the task there, also when it is parked again, until
/// the task arrives anew.
inline constexpr further_field<uint64_t> gate_place{205};

} // namespace overwatch
