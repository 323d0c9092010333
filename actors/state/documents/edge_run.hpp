#pragma once

#include "messages/task.hpp"

#include <cstdint>

/// Tasks that an edge node started itself and reported when they had ended.
namespace overwatch {

/// A run is stored by an `import_command` whose state names a node, which that of an imported task never does.
inline bool is_edge_run(const task_spec& spec, const task_state& state) {
  return is_terminal(state.status) && !state.node.empty() && spec.further.get(imported_at).has_value();
}

/// An id in the control partition that every leader can compute: a UUID of version 8 with the time and 58 bits of
/// `hash`.
inline task_id derived_task_id(timestamp time, uint64_t hash) {
  auto first = first_task_id_at(time);
  return {(first.high & ~uint64_t{0xFFFF}) | 0x8000U | (hash >> 52U), first.low | (hash & 0x3FFF'FFFF'FFFFU)};
}

/// Only version 7, because a node could predict the derived id of another node's task and take it first.
inline bool is_edge_run_id(const task_id& id) {
  return (id.high & 0xF000U) == 0x7000U && id.partition() == control_partition;
}

} // namespace overwatch
