#pragma once

#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Answers for workflows, which the control partition has: checks them, and makes their tasks.
class workflow_answers {
public:
  workflow_answers(gateway_context& gateway, task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  answer<workflow_record> submit(submit_workflow_request x);
  answer<workflow_record> cancel(cancel_workflow_request x);

private:
  failure check_step(submission x) const;
  failure check(const submit_workflow_request& x) const;
  workflow_command command_for(submit_workflow_request x, const std::vector<size_t>& order);

  gateway_context& gateway_;
  task_intake& intake_;
};

} // namespace overwatch
