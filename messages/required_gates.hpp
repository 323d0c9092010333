#pragma once

#include "messages/compensation.hpp"
#include "messages/task.hpp"

/// The rule that a task requires only gates that are declared.
namespace overwatch {

/// True: the state machine refuses the task unless its gates are declared. The gateway sets that in each task with
/// gates that a client submits, unless it is false already. The tasks of stored definitions and retries lack it.
inline constexpr further_field<bool> checks_gates{206};

inline void ask_for_gate_check(task_spec& x) {
  if ((!x.required_gates.empty() || has_compensating_task(x)) && !x.further.get(checks_gates))
    x.further.set(checks_gates, true);
}

} // namespace overwatch
