#pragma once

#include "messages/retry.hpp"

#include <vector>

/// The commands of `retry_format`.
namespace overwatch {

/// See `retry_task_request`. The result names the retry.
struct retry_command {
  task_id id;
  task_id retry; ///< a new id; those of a workflow's tasks are derived from it
  retry_options options{};
  task_id known_retry{};
  std::vector<task_id> parents{}; ///< by position in `depends_on`: the retry of a parent in another partition, or nil
  std::chrono::microseconds delay{0}; ///< until the retry starts; needs `held_format`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_command& x) {
  if (!Inspector::writes_state && x.delay.count() == 0) // the bytes that older nodes read
    return f(x.id, x.retry, x.options, x.known_retry, x.parents);
  return f(x.id, x.retry, x.options, x.known_retry, x.parents, x.delay);
}

/// See `retry_workflow_request`.
struct retry_workflow_command {
  task_id id;
  task_id retry; ///< a new id, from which those of the tasks are derived
  retry_options options{};
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, retry_workflow_command& x) {
  return f(x.id, x.retry, x.options);
}

/// Submits the compensating task of a workflow's step, unless it exists. The result's status is `running` until that
/// task has ended, then `completed` or `failed`.
struct compensate_command {
  task_id id;                ///< of the step
  bool runs_on_node = false; ///< nodes run the compensating task's type themselves; from `owed_undo_format` on
  /// The server that ran the step has been removed. If neither task has a placement, the compensating task runs
  /// elsewhere. The result is `existing` if it stays on that server, because it has started.
  bool leaves_node = false;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, compensate_command& x) {
  auto done = f(x.id);
  if (!Inspector::reads_state || x.leaves_node)
    return f(x.runs_on_node, x.leaves_node);
  return x.runs_on_node ? f(x.runs_on_node) : done; // the bytes of earlier releases
}

} // namespace overwatch
