#include "actors/events/runnable_metrics.hpp"

#include "actors/events/metrics.hpp"

#include <algorithm>
#include <map>

namespace overwatch {

std::vector<metric_family> runnable_families(const std::vector<runnable_page>& pages,
                                             const std::vector<task_count>& counts) {
  std::map<std::string, runnable_page::of_type> sums;
  for (const auto& x : counts)
    sums.try_emplace(x.task_type);
  for (const auto& page : pages)
    for (const auto& x : page.types) {
      auto& sum = sums[x.task_type];
      sum.count += x.count;
      sum.queues = std::max(sum.queues, x.queues);
      sum.oldest_seconds = std::max(sum.oldest_seconds, x.oldest_seconds);
    }
  auto tasks = make_family("overwatch_tasks_runnable", "Tasks that wait only for a slot.", metric_type::gauge);
  auto oldest =
    make_family(oldest_runnable_family, "Time since the oldest runnable task was queued.", metric_type::gauge);
  auto queues =
    make_family("overwatch_ready_queues",
                "Combinations of type, priority, size, placement, subsystem and gates among the runnable tasks.",
                metric_type::gauge);
  queues.samples.emplace_back();
  for (const auto& [task_type, sum] : sums) {
    queues.samples.front().value += static_cast<double>(sum.queues);
    tasks.samples.push_back({{{"task_type", task_type}}, static_cast<double>(sum.count), {}});
    oldest.samples.push_back({{{"task_type", task_type}}, sum.oldest_seconds, {}});
  }
  return {std::move(tasks), std::move(oldest), std::move(queues)};
}

} // namespace overwatch
