#include "actors/state/workflows/descendant_work.hpp"

#include "messages/steps.hpp"
#include "messages/workflow_ancestor.hpp"

namespace overwatch {

// Of a task in another partition, only its children learn the end. There the parent stands for the ancestor.
task_entry& decide_descendant_work(task_entry& x, const partition_context& context, task_table& tasks,
                                   const dependency_graph& dependencies) {
  const auto& fields = x.spec->further;
  const auto ancestor = context.format >= descendants_format ? fields.get(workflow_ancestor) : std::nullopt;
  if (!ancestor)
    return x;
  const auto id = context.is_remote(ancestor->task) ? fields.get(parent_task).value_or(task_id{}) : ancestor->task;
  const auto* local = tasks.lookup(id);
  const auto is_unfinished = local != nullptr ? !is_terminal(local->state.status) : dependencies.watches_remote(id);
  if (is_unfinished && !fields.get(works_for_ancestor))
    tasks.edit_spec(x).further.set(works_for_ancestor, true);
  else if (!is_unfinished && fields.get(works_for_ancestor))
    tasks.edit_spec(x).further.take(works_for_ancestor);
  return x;
}

} // namespace overwatch
