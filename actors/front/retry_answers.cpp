#include "actors/front/retry_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "messages/task_spread.hpp"

#include <utility>

namespace overwatch {

answer<submit_receipt> retry_answers::retry(retry_task_request x) {
  return retry(delayed_retry_request{x.id, x.options, x.known_retry});
}

answer<submit_receipt> retry_answers::retry(delayed_retry_request x) {
  auto task = co_await gateway_.read(gateway_.links.replica, get_request{x.id});
  if (!is_terminal(task.state.status) && !is_held(task.spec))
    co_return make_error(ec::conflict,
                         "task " + to_string(x.id) + " is " + std::string{name_of(task.state.status)} +
                           "; only a finished task can be retried, or a held one",
                         "/status");
  if (gateway_.options.partition != control_partition && shares_with_others(task.spec)) // as format 1 stored it
    co_return co_await submit_copy(std::move(task));
  const auto id = gateway_.ids.next(gateway_.options.clock(), gateway_.options.partition);
  retry_command change{x.id, id, x.options, x.known_retry, {}, x.delay};
  if (task.state.fence.attempt == 0 ||
      task.spec.on_dependency_failure == dependency_policy::run) // or all have completed
    for (const auto& parent : task.spec.depends_on)
      change.parents.push_back(co_await retry_of_parent(parent));
  const auto reply = co_await gateway_.propose({std::move(change)});
  const auto& result = reply.results.front();
  co_return submit_receipt{result.id, result.status, result.existing, result.error};
}

answer<workflow_record> retry_answers::retry(retry_workflow_request x) {
  const auto seed = gateway_.ids.next(gateway_.options.clock(), gateway_.options.partition);
  co_await gateway_.change(retry_workflow_command{x.id, seed, x.options});
  co_return co_await gateway_.ask(gateway_.links.replica, get_workflow_request{x.id});
}

answer<task_id> retry_answers::retry_of_parent(task_id parent) {
  const auto& links = gateway_.links;
  if (!links.front || parent.partition() == gateway_.options.partition || parent.partition() >= links.replicas.size())
    co_return task_id{};
  const auto task = co_await gateway_.request(links.front, get_request{parent}).or_error();
  if (!task && describe(task.error()).code != ec::not_found)
    co_return task.error();
  const auto link =
    task && task->state.status != task_status::completed ? task->spec.further.get(retried_by) : std::nullopt;
  co_return link ? link->id : task_id{};
}

// The task belongs into the control partition, and a link cannot leave its own. So its retry is an unlinked copy.
answer<submit_receipt> retry_answers::submit_copy(task_record task) {
  submit_request copy;
  copy.tasks.push_back({std::make_shared<task_spec>(spec_for_retry(task.spec, gateway_.options.clock())),
                        std::make_shared<const std::string>(std::move(task.payload))});
  co_return (co_await gateway_.ask(gateway_.links.front, std::move(copy))).receipts.front();
}

} // namespace overwatch
