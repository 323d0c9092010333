#pragma once

#include "messages/task.hpp"

namespace overwatch {

/// Whether the task captures files or KV keys before each attempt.
inline bool has_snapshot_scope(const task_spec& x) { return !x.snapshot.files.empty() || !x.snapshot.keys.empty(); }

} // namespace overwatch
