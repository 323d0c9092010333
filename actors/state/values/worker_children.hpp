#pragma once

#include "messages/steps.hpp"

#include <string>

namespace overwatch {

/// From this storage format on, `apply` follows `may_displace`.
inline constexpr uint32_t worker_children_format = 13;

/// Of a child with a unique key that a key with the role `worker` submitted: the `key_tag_of` its parent's worker.
inline constexpr further_field<std::string> submitting_key{58};

/// Whether the `on_conflict` of `x` applies to the holder of its unique key. A worker's key cannot cancel tasks, so its
/// child displaces only a sibling, or another child that the same key submitted.
inline bool may_displace(const task_spec& x, const task_spec& holder) {
  const auto key = x.further.get(submitting_key);
  return !key || holder.further.get(submitting_key) == key ||
         holder.further.get(parent_task) == x.further.get(parent_task);
}

} // namespace overwatch
