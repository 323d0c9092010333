#pragma once

#include "messages/task.hpp"

/// Which tasks a unique key or a cache key applies to: by default, only those of one task type.
namespace overwatch {

/// Clients set it: the task also accepts a holder or a cached result of another type or subsystem.
inline constexpr further_field<bool> share_keys{262};

/// Of a task with such a key that a limited access key has submitted. It shares with no other type, in either
/// direction. The value is true if the access key is limited to a subsystem.
inline constexpr further_field<bool> limited_submitter{263};

inline bool asks_to_share_keys(const task_spec& x) {
  return x.further.get(share_keys).value_or(false) && !x.further.get(limited_submitter).has_value();
}

} // namespace overwatch
