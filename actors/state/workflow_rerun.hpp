#pragma once

#include "messages/workflow.hpp"

#include <functional>
#include <vector>

namespace overwatch {

/// True for a task of a workflow that has failed, was cancelled, or has completed and was rolled back.
bool needs_rerun(const workflow_member& x);

/// Which tasks of a workflow a retry reruns, by position. `tasks` lists parents first.
///
/// With a nil `only`: all that need it. Otherwise that task, and the tasks before it that keep it from running. In both
/// cases also the finished tasks after those, unless another failure would keep them from running. `runs_anyway` is
/// true for a task that does not require its parents to complete.
std::vector<bool> tasks_to_rerun(const std::vector<workflow_member>& tasks, const task_id& only,
                                 const std::function<bool(const workflow_member&)>& runs_anyway);

} // namespace overwatch
