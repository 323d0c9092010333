#pragma once

#include "messages/owed_undo.hpp"
#include "messages/task.hpp"

#include <optional>

/// The attempts of a task's descendants count as its workflow's work while that task is unfinished, so a rollback
/// reverts the files that they write.
namespace overwatch {

struct ancestor_member {
  task_id task;
  task_id workflow;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, ancestor_member& x) {
  return f(x.task, x.workflow);
}

/// Of a descendant of a task with `records_paths`.
inline constexpr further_field<ancestor_member> workflow_ancestor{210};

/// That ancestor was unfinished when the latest attempt started. Only the state machine sets it.
inline constexpr further_field<bool> works_for_ancestor{211};

inline void inherit_workflow_ancestor(task_spec& child, const task_spec& parent) {
  if (parent.further.get(records_paths))
    child.further.set(workflow_ancestor, {parent.id, parent.workflow});
  else if (const auto ancestor = parent.further.get(workflow_ancestor))
    child.further.set(workflow_ancestor, *ancestor);
}

/// The member of a workflow whose work the task's latest attempt does.
inline std::optional<ancestor_member> served_member_of(const task_spec& x) {
  return x.further.get(works_for_ancestor) ? x.further.get(workflow_ancestor) : std::nullopt;
}

} // namespace overwatch
