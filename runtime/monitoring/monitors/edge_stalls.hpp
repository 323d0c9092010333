#pragma once

#include "messages/edge.hpp"
#include "messages/machine_tasks.hpp"
#include "messages/type_health.hpp"

#include <algorithm>
#include <vector>

namespace overwatch::monitors {

/// Removes the stalls of tasks that an edge node fits, because such a node may be offline for long and has alerts of
/// its own. Its task types are unknown meanwhile, so a task without labels fits it only if the type is built in.
inline void drop_stalls_of_edges(std::vector<stalled_tasks>& stalled, const std::vector<edge_record>& edges) {
  std::erase_if(stalled, [&](const stalled_tasks& x) {
    const auto is_built_in = x.task_type == "user_task" || is_machine_task(x.task_type);
    return std::ranges::any_of(edges, [&](const edge_record& edge) {
      return x.labels.empty() ? edge.terms.any_work && is_built_in : std::ranges::includes(edge.terms.labels, x.labels);
    });
  });
}

} // namespace overwatch::monitors
