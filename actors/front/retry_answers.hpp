#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Handles retries of the tasks and workflows of a gateway's partition. The state machine decides and creates them;
/// the gateway supplies what that cannot know: a new id, and the retries of parents in other partitions.
class retry_answers {
public:
  explicit retry_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<submit_receipt> retry(retry_task_request x);
  answer<submit_receipt> retry(delayed_retry_request x);
  answer<workflow_record> retry(retry_workflow_request x);

private:
  /// The retry of a parent that is in another partition and did not complete; otherwise nil.
  answer<task_id> retry_of_parent(task_id parent);
  answer<submit_receipt> submit_copy(task_record task);

  gateway_context& gateway_;
};

} // namespace overwatch
