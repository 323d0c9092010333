#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "messages/compensation.hpp"
#include "messages/drive.hpp"
#include "messages/owed_undo.hpp"
#include "messages/worker.hpp"

namespace overwatch {

/// Whether `x` is the latest compensating task of a task that still owes it. Only a retry of `x` can settle that, so it
/// must not be deleted.
inline bool is_owed_compensation(const task_table& tasks, const task_spec& x) {
  const auto id = x.further.get(compensates);
  const auto step = id ? tasks.peek(*id) : std::nullopt;
  return step && step->spec->further.get(compensated_by) == x.id && owed_undo_of(*step->spec);
}

/// Whether a compensating task of a type that nodes run themselves goes to the node that ran its step. A worker only
/// happens to be attached to a node, so its effects are not there.
inline bool follows_its_step(const task_spec& compensation, const task_state& step) {
  return compensation.placement.empty() && !is_driven(step) && !failover_terms_of(step.worker);
}

} // namespace overwatch
