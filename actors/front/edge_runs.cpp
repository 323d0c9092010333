#include "actors/front/edge_runs.hpp"

#include "actors/front/edge_run_checks.hpp"
#include "actors/front/gateway_requests.hpp"
#include "actors/state/documents/edge_run.hpp"

#include <utility>

namespace overwatch {

// A missing task and that of another node get the same error.
answer<done> edge_runs::check_owner(task_id id, std::string node) {
  const auto task = co_await gateway_.request(gateway_.links.replica, get_request{id}).or_error();
  if (!task && describe(task.error()).code != ec::not_found)
    co_return task.error();
  if (!task || !is_edge_run(task->spec, task->state) || task->state.node != node)
    co_return make_error(ec::invalid, "node " + node + " has not reported a task " + to_string(id), "/id");
  co_return done{};
}

answer<edge_receipt> edge_runs::store(edge_run_request x) {
  if (!x.task && x.output.empty())
    co_return edge_receipt{};
  const auto id = x.task ? x.task->spec.id : x.output.front().id;
  auto output = checked_run_output(id, std::move(x.output), gateway_.options.output_limit, gateway_.options.clock());
  if (!output)
    co_return output.error();
  if (x.task) {
    if (!gateway_.types.contains(x.task->spec.task_type))
      co_await gateway_.read_declared_types();
    auto run = checked_run(x.node, std::move(*x.task), gateway_.types, gateway_.options.clock());
    if (!run)
      co_return run.error();
    if ((co_await first_accepted(intake_.propose(std::move(*run), 1))).existing)
      co_await check_owner(id, x.node);
  } else {
    co_await gateway_.when_current();
    co_await check_owner(id, x.node);
  }
  if (!output->empty())
    co_await intake_.propose_all(std::move(*output), 1);
  co_return edge_receipt{};
}

} // namespace overwatch
