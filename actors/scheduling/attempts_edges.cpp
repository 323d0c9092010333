#include "actors/scheduling/attempts.hpp"
#include "actors/state/documents/edge_documents.hpp"

#include <algorithm>
#include <utility>

/// The attempts of edge nodes, whose word counts only for their own.
namespace overwatch {

const attempts::attempt* attempts::find_on_edge(const task_id& id, uint32_t number, const std::string& node) const {
  const auto* x = find(id);
  auto is_its = x && x->state.fence.attempt == number && x->state.node == node && offline_allowance_of(x->state.worker);
  return is_its ? x : nullptr;
}

void attempts::take_from_edge(attempt_outcome& x, timestamp now, std::function<void(bool)> acknowledge) {
  auto& running = running_.at(x.id);
  running.acknowledge = std::move(acknowledge);
  if (!x.started_at)
    return;
  x.started_at = std::min(std::max(*x.started_at, running.state.started_at.value_or(now)), now);
  x.execution = std::clamp<std::chrono::microseconds>(x.execution, {}, task_limits::max_timeout);
}

void attempts::give_up_edge(const std::string& node, time_point now) {
  for (auto& [id, x] : running_)
    if (x.is_away() && find_on_edge(id, x.state.fence.attempt, node))
      lose_at(x, now);
}

} // namespace overwatch
