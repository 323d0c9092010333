#pragma once

#include "messages/task.hpp"

namespace overwatch {

/// When a retry, a delayed task or a dependent task reached a closed gate without having been queued. It waits behind
/// the tasks that were eligible before then. The state machine sets it, since `turns_format`.
inline constexpr further_field<timestamp> reached_gate_at{137};

} // namespace overwatch
