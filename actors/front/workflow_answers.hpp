#pragma once

#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Answers for workflows, which the control partition has: checks them, and makes their tasks.
class workflow_answers {
public:
  workflow_answers(gateway_context& gateway, task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  caf::result<workflow_record> submit(submit_workflow_request& x);
  caf::result<workflow_record> cancel(const cancel_workflow_request& x);
  caf::result<workflow_page> list(const list_workflows_request& x);

private:
  failure check_task(const submission& x) const;
  failure check_step(submission x) const;
  failure check(const submit_workflow_request& x) const;
  void store(submit_workflow_request& x, caf::typed_response_promise<workflow_record> promise);

  gateway_context& gateway_;
  task_intake& intake_;
};

} // namespace overwatch
