#pragma once

#include "messages/task.hpp"

#include <cstddef>

namespace overwatch {

/// The bytes of memory that a spec occupies, with all its strings and lists. Byte budgets count these.
size_t memory_bytes(const task_spec& x);

} // namespace overwatch
