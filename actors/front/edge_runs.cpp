#include "actors/front/edge_runs.hpp"

#include "actors/front/edge_run_checks.hpp"
#include "actors/front/gateway_requests.hpp"
#include "actors/state/documents/edge_run.hpp"

#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

/// One request on its way into the Raft log: first the task, then its output. The state machine stores output for any
/// task, so it is proposed only once the task is known to be this node's.
struct edge_run_upload {
  gateway_context& gateway;
  task_intake& intake;
  edge_run_request request;
  caf::typed_response_promise<edge_receipt> promise;
  task_id id{};
  std::vector<command> output{};
};

using edge_run_upload_ptr = std::shared_ptr<edge_run_upload>;

void propose_run_part(const edge_run_upload_ptr& x, std::vector<command> commands,
                      const std::function<void(const command_result&)>& then) {
  x->intake.propose(
    std::move(commands), 1, [then](const propose_reply& done) { then(done.results.front()); },
    [x](caf::error why) { x->promise.deliver(std::move(why)); });
}

void store_run_output(const edge_run_upload_ptr& x) {
  if (x->output.empty()) {
    x->promise.deliver(edge_receipt{});
    return;
  }
  propose_run_part(x, std::move(x->output), [x](const command_result&) { x->promise.deliver(edge_receipt{}); });
}

// A missing task and that of another node get the same error.
void continue_own_run(const edge_run_upload_ptr& x) {
  auto refuse = [x] {
    x->promise.deliver(
      make_error(ec::invalid, "node " + x->request.node + " has not reported a task " + to_string(x->id), "/id"));
  };
  auto& gateway = x->gateway;
  gateway.self->request(gateway.links.replica, gateway.options.request_timeout, get_request{x->id})
    .then(
      [x, refuse](const task_record& task) {
        if (is_edge_run(task.spec, task.state) && task.state.node == x->request.node)
          store_run_output(x);
        else
          refuse();
      },
      [x, refuse](caf::error& error) {
        if (describe(error).code == ec::not_found)
          refuse();
        else
          x->promise.deliver(std::move(error));
      });
}

void store_run_task(const edge_run_upload_ptr& x) {
  auto run = checked_run(x->request.node, std::move(*x->request.task), x->gateway.types, x->gateway.options.clock());
  if (!run) {
    x->promise.deliver(std::move(run.error()));
    return;
  }
  propose_run_part(x, {std::move(*run)}, [x](const command_result& stored) {
    if (stored.error)
      x->promise.deliver(make_error(stored.error));
    else if (stored.existing)
      continue_own_run(x);
    else
      store_run_output(x);
  });
}

} // namespace

caf::result<edge_receipt> store_edge_run(gateway_context& gateway, task_intake& intake, edge_run_request& x) {
  if (!x.task && x.output.empty())
    return edge_receipt{};
  auto id = x.task ? x.task->spec.id : x.output.front().id;
  auto output = checked_run_output(id, std::move(x.output), gateway.options.output_limit, gateway.options.clock());
  if (!output)
    return std::move(output.error());
  auto promise = gateway.self->make_response_promise<edge_receipt>();
  auto upload =
    std::make_shared<edge_run_upload>(edge_run_upload{gateway, intake, std::move(x), promise, id, std::move(*output)});
  const auto& task = upload->request.task;
  if (!task)
    gateway.when_current(
      consistency::current, [upload] { continue_own_run(upload); }, promise);
  else if (!gateway.types.contains(task->spec.task_type))
    gateway.with_declared_types([upload] { store_run_task(upload); }, promise);
  else
    store_run_task(upload);
  return promise;
}

} // namespace overwatch
