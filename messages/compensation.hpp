#pragma once

#include "messages/requests.hpp"

/// Compensating tasks: they undo the completed tasks (steps) of a workflow that has failed or was cancelled.
namespace overwatch {

/// Of a step: the task that undoes it. It receives the step's result as that of its only parent. It has no id, times,
/// parents, unique key or cache key, and its spec and payload have at most `max_compensation_bytes` together. The step
/// has no `keep_snapshot`.
inline constexpr further_field<submission> compensating_task{64};
inline constexpr size_t max_compensation_bytes = size_t{16} * 1024;

// Only the state machine sets these: the step of a compensating task, and the newest compensating task of a step.
inline constexpr further_field<task_id> compensates{65};
inline constexpr further_field<task_id> compensated_by{66};

inline bool has_compensating_task(const task_spec& step) { return step.further.get(compensating_task).has_value(); }

} // namespace overwatch
