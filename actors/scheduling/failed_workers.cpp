#include "actors/scheduling/failed_workers.hpp"

#include "actors/state/values/wait_reason.hpp"

#include <algorithm>

namespace overwatch {

void failed_workers::follow(const task_change& x) {
  const auto ends_attempt = x.before == task_status::running && x.state.status != task_status::running;
  if (!ends_attempt && x.kind != change_kind::ended)
    return;
  const auto has_failed =
    x.kind == change_kind::retrying || (x.kind == change_kind::parked && wait_of(x.state).cause == wait_cause::held);
  if (!has_failed || !failover_terms_of(x.state.worker)) {
    by_task_.erase(x.spec->id);
    return;
  }
  if (by_task_.size() >= max_tasks)
    by_task_.erase(by_task_.begin());
  auto& workers = by_task_[x.spec->id];
  const auto worker = hash_of(x.state.worker);
  std::erase(workers, worker);
  workers.insert(workers.begin(), worker);
  workers.resize(std::min(workers.size(), max_workers));
}

std::span<const failed_workers::worker_hash> failed_workers::of(const task_id& id) const {
  const auto found = by_task_.find(id);
  return found != by_task_.end() ? found->second : std::span<const worker_hash>{};
}

} // namespace overwatch
