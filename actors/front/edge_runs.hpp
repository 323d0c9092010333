#pragma once

#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Stores the tasks that edge nodes have started themselves: first a task, then its output. The state machine stores
/// output for any task, so that is proposed only once the task is known to be this node's.
class edge_runs {
public:
  edge_runs(gateway_context& gateway, task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  /// An `invalid` error is final: the session drops the entry.
  answer<edge_receipt> store(edge_run_request x);

private:
  answer<done> check_owner(task_id id, std::string node);

  gateway_context& gateway_;
  task_intake& intake_;
};

} // namespace overwatch
