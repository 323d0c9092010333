#pragma once

#include "actors/front/gateway_context.hpp"
#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Validates and proposes the steps and signals of a partition's tasks.
///
/// A child is stored with its step, in its parent's partition. One that needs the control partition is submitted there
/// first, under an id that follows from its parent and its name, so that repeating the request creates no second one.
class step_answers {
public:
  step_answers(gateway_context& gateway, task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  caf::result<step_page> write(write_steps_request& x);
  caf::result<signal_receipt> signal(signal_request& x);

private:
  using request_ptr = std::shared_ptr<write_steps_request>;
  using page_promise = caf::typed_response_promise<step_page>;

  answer<task_record> read_with_constraints(request_ptr x);
  void prepare_children(const request_ptr& x, const task_record& parent, page_promise promise);
  void store(write_steps_request x, page_promise promise);
  void cancel_remote_children(const task_id& parent, std::vector<task_id> children, step_page page,
                              page_promise promise);

  template <class Reply, class Then>
  void propose(command x, size_t tasks, caf::typed_response_promise<Reply> promise, Then then,
               std::function<void(const failure&)> refused = nullptr);
  void refuse_write(write_steps_request attempt, const failure& why, bool needs_choice, page_promise promise);

  gateway_context& gateway_;
  task_intake& intake_;
};

} // namespace overwatch
