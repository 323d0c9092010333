#pragma once

#include "actors/front/gateway_context.hpp"

#include <memory>

namespace overwatch {

/// Handles retries of the tasks and workflows of a gateway's partition. The state machine decides and creates them;
/// the gateway supplies what that cannot know: a new id, and the retries of parents in other partitions.
class retry_answers {
public:
  explicit retry_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<submit_receipt> retry(const retry_task_request& x);
  caf::result<submit_receipt> retry(const delayed_retry_request& x);
  caf::result<workflow_record> retry(const retry_workflow_request& x);

private:
  using receipt_promise = caf::typed_response_promise<submit_receipt>;

  void retry(const delayed_retry_request& x, task_record& task, receipt_promise promise);
  void follow_parents(const std::shared_ptr<retry_command>& x, size_t position, receipt_promise promise);
  void submit_copy(task_record& task, receipt_promise promise);
  void propose(command x, receipt_promise promise);

  gateway_context& gateway_;
};

} // namespace overwatch
