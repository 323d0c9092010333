#pragma once

#include "messages/compensation.hpp"
#include "messages/task.hpp"

/// The rule that a task requires only gates that are declared.
namespace overwatch {

/// The gateway sets it to true in each task with gates that a client submits, unless it is false already. The state
/// machine then refuses the task unless its gates are declared. From storage format 18 on, it sets that itself in the
/// other new tasks, without refusing them. For a stored task with true, an undeclared gate is closed.
inline constexpr further_field<bool> checks_gates{206};

inline void ask_for_gate_check(task_spec& x) {
  if ((!x.required_gates.empty() || has_compensating_task(x)) && !x.further.get(checks_gates))
    x.further.set(checks_gates, true);
}

} // namespace overwatch
