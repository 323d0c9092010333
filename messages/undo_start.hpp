#pragma once

#include "messages/task.hpp"

namespace overwatch {

/// Of a compensating task: it also starts on a node that takes no other tasks before its restores, so it has a ready
/// queue of its own. Only the state machine sets it.
inline constexpr further_field<bool> precedes_restores{155};

} // namespace overwatch
