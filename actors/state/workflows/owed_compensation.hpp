#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "messages/compensation.hpp"
#include "messages/owed_undo.hpp"

namespace overwatch {

/// Whether `x` is the latest compensating task of a task that still owes it. Only a retry of `x` can settle that, so it
/// must not be deleted.
inline bool is_owed_compensation(const task_table& tasks, const task_spec& x) {
  const auto id = x.further.get(compensates);
  const auto step = id ? tasks.peek(*id) : std::nullopt;
  return step && step->spec->further.get(compensated_by) == x.id && owed_undo_of(*step->spec);
}

} // namespace overwatch
