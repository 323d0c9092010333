#pragma once

#include "messages/machine_tasks.hpp"

/// In a cluster, a client's task that works with local files and has no placement runs on the server that received it.
namespace overwatch {

/// True: the router has chosen the task's `placement.node`. A compatibility API sets false to prevent that.
inline constexpr further_field<bool> placed_by_receiver{266};

inline bool is_placed_by_receiver(const submission& x) {
  return x.spec && !x.spec->placement.node.empty() && x.spec->further.get(placed_by_receiver).value_or(false);
}

inline void leave_unplaced(task_spec& x) {
  if (is_machine_task(x.task_type))
    x.further.set(placed_by_receiver, false);
}

} // namespace overwatch
