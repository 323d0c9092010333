#include "actors/events/worker_metrics.hpp"

#include "actors/events/metrics.hpp"

#include <map>
#include <string>
#include <utility>

namespace overwatch {

std::vector<metric_family> worker_families(const std::vector<pool_status>& pools) {
  struct totals {
    double slots = 0;
    double busy = 0;
  };
  std::map<std::string, totals> by_type;
  for (const auto& pool : pools) {
    if (pool.worker.empty())
      continue;
    auto& sum = by_type[pool.task_type];
    sum.slots += pool.slots;
    sum.busy += pool.busy;
  }
  auto slots =
    make_family("overwatch_worker_slots", "Slots of the workers that are attached to this node.", metric_type::gauge);
  auto busy = make_family("overwatch_worker_slots_busy",
                          "Slots of the workers that are attached to this node that run an attempt of the task type.",
                          metric_type::gauge);
  for (const auto& [task_type, sum] : by_type) {
    slots.samples.push_back({{{"task_type", task_type}}, sum.slots, {}});
    busy.samples.push_back({{{"task_type", task_type}}, sum.busy, {}});
  }
  return {std::move(slots), std::move(busy)};
}

} // namespace overwatch
