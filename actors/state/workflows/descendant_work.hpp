#pragma once

#include "actors/state/tasks/dependency_graph.hpp"
#include "actors/state/tasks/task_table.hpp"

namespace overwatch {

/// Sets or clears `works_for_ancestor` of a task that is about to start. Returns its argument.
task_entry& decide_descendant_work(task_entry& x, const partition_context& context, task_table& tasks,
                                   const dependency_graph& dependencies);

} // namespace overwatch
