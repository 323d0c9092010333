#pragma once

#include "actors/state/log/change.hpp"

namespace overwatch {

/// Writes the changes of tasks to the node's log: violations as warnings, the rest for debugging. Never the payload or
/// the result.
void log_changes(const applied_entry& entry);

} // namespace overwatch
