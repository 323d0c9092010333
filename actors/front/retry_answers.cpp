#include "actors/front/retry_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "messages/task_spread.hpp"

#include <utility>

namespace overwatch {

caf::result<submit_receipt> retry_answers::retry(const retry_task_request& x) {
  return retry(delayed_retry_request{x.id, x.options, x.known_retry});
}

caf::result<submit_receipt> retry_answers::retry(const delayed_retry_request& x) {
  auto promise = gateway_.self->make_response_promise<submit_receipt>();
  gateway_.look_up(
    gateway_.links.replica, get_request{x.id}, [this, x, promise](task_record& task) { retry(x, task, promise); },
    promise);
  return promise;
}

caf::result<workflow_record> retry_answers::retry(const retry_workflow_request& x) {
  auto promise = gateway_.self->make_response_promise<workflow_record>();
  auto seed = gateway_.ids.next(gateway_.options.clock(), gateway_.options.partition);
  gateway_.change_and_get(retry_workflow_command{x.id, seed, x.options}, get_workflow_request{x.id}, promise);
  return promise;
}

void retry_answers::retry(const delayed_retry_request& x, task_record& task, receipt_promise promise) {
  if (!is_terminal(task.state.status) && !is_held(task.spec)) {
    promise.deliver(make_error(ec::conflict,
                               "task " + to_string(x.id) + " is " + std::string{name_of(task.state.status)} +
                                 "; only a finished task can be retried, or a held one",
                               "/status"));
    return;
  }
  if (gateway_.options.partition != control_partition && shares_with_others(task.spec)) { // as format 1 stored it
    submit_copy(task, promise);
    return;
  }
  auto id = gateway_.ids.next(gateway_.options.clock(), gateway_.options.partition);
  auto change = std::make_shared<retry_command>(retry_command{x.id, id, x.options, x.known_retry, {}, x.delay});
  if (task.state.fence.attempt == 0 || task.spec.on_dependency_failure == dependency_policy::run)
    change->parents = task.spec.depends_on; // otherwise all of them have completed
  follow_parents(change, 0, promise);
}

// Replaces `parents` from `position` on: each by its retry if it is in another partition and did not complete,
// otherwise by nil. Then proposes the command.
void retry_answers::follow_parents(const std::shared_ptr<retry_command>& x, size_t position, receipt_promise promise) {
  for (; position < x->parents.size(); ++position) {
    auto parent = std::exchange(x->parents[position], task_id{});
    if (!gateway_.links.front || parent.partition() == gateway_.options.partition ||
        parent.partition() >= gateway_.links.replicas.size())
      continue;
    gateway_.self->request(gateway_.links.front, gateway_.options.request_timeout, get_request{parent})
      .then(
        [this, x, position, promise](const task_record& task) {
          if (auto link = task.spec.further.get(retried_by); link && task.state.status != task_status::completed)
            x->parents[position] = link->id;
          follow_parents(x, position + 1, promise);
        },
        [this, x, position, promise](caf::error& why) mutable {
          if (describe(why).code == ec::not_found)
            follow_parents(x, position + 1, promise);
          else
            promise.deliver(std::move(why));
        });
    return;
  }
  propose(std::move(*x), promise);
}

// The task belongs into the control partition, and a link cannot leave its own. So its retry is an unlinked copy.
void retry_answers::submit_copy(task_record& task, receipt_promise promise) {
  auto spec = std::make_shared<task_spec>(spec_for_retry(task.spec, gateway_.options.clock()));
  auto payload = std::make_shared<const std::string>(std::move(task.payload));
  gateway_.ask(
    gateway_.links.front, submit_request{{{std::move(spec), std::move(payload)}}},
    [promise](submit_reply& reply) mutable { promise.deliver(std::move(reply.receipts.front())); }, promise);
}

void retry_answers::propose(command x, receipt_promise promise) {
  gateway_.propose(
    {std::move(x)},
    [promise](const propose_reply& done) mutable {
      const auto& result = done.results.front();
      promise.deliver(submit_receipt{result.id, result.status, result.existing, result.error});
    },
    promise);
}

} // namespace overwatch
