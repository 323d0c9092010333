#pragma once

#include "messages/task.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch {

/// Tasks of one priority that share a lock start in arrival order. But a task that needs several locks steps aside
/// while another task has held one of them for this long, because that holder may be waiting for a task behind it.
inline constexpr std::chrono::seconds long_lock_hold{30};

/// A holder with a short timeout reaches it earlier, so that it can still finish.
inline milliseconds long_lock_hold_of(const task_spec& holder) {
  return std::min<milliseconds>(long_lock_hold, holder.timeout / 2);
}

/// Clients set it: the task does not step aside for a `long_lock_hold`. It needs a lock.
inline constexpr further_field<bool> keep_order{154};

inline bool keeps_order(const task_spec& x) { return x.further.get(keep_order).value_or(false); }

} // namespace overwatch
