#include "actors/state/values/workflow_order.hpp"

#include "messages/fields/workflow_graph.hpp"

namespace overwatch {

caf::expected<std::vector<size_t>> order_of_tasks(const std::vector<workflow_task>& tasks) {
  auto graph = fields::check_graph(tasks, fields::repeated_parents::accept);
  if (graph.faults.empty())
    return std::move(graph.order);
  const auto& first = graph.faults.front();
  return make_error(ec::invalid, first.message,
                    "/tasks/" + std::to_string(first.task) + '/' + std::string{first.field});
}

} // namespace overwatch
