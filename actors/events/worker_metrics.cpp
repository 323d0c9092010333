#include "actors/events/worker_metrics.hpp"

#include "actors/events/metrics.hpp"
#include "messages/worker_identity.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <string>
#include <utility>

namespace overwatch {

std::vector<metric_family> worker_families(const std::vector<pool_status>& pools, const worker_versions_reply& known) {
  struct totals {
    double slots = 0;
    double busy = 0;
  };
  std::map<std::string, totals> by_type;
  for (const auto& pool : pools) {
    if (pool.worker.empty())
      continue;
    auto& sum = by_type[pool.task_type];
    const auto worker = identity_of(pool.worker);
    const auto version = known.versions.find(worker.version);
    if (known.drained_workers.contains(worker.name) ||
        (version != known.versions.end() && version->second.retired_types.contains(pool.task_type)))
      continue;
    sum.slots += pool.slots;
    sum.busy += pool.busy;
  }
  auto slots =
    make_family("overwatch_worker_slots", "Slots of the workers of this node that take new tasks.", metric_type::gauge);
  auto busy = make_family("overwatch_worker_slots_busy", "Those of these slots that run an attempt of the task type.",
                          metric_type::gauge);
  for (const auto& [task_type, sum] : by_type) {
    slots.samples.push_back({{{"task_type", task_type}}, sum.slots, {}});
    busy.samples.push_back({{{"task_type", task_type}}, sum.busy, {}});
  }
  return {std::move(slots), std::move(busy)};
}

void add_version_families(std::vector<metric_family>& all, const std::vector<pool_status>& pools,
                          const worker_versions_reply& known) {
  std::map<std::string, uint64_t> in_use; // with their pins
  for (const auto& [version, usage] : known.versions)
    if (usage.pinned + usage.running > 0)
      in_use[version] = usage.pinned;
  for (const auto& pool : pools)
    in_use.try_emplace(identity_of(pool.worker).version);
  in_use.erase(std::string{});
  auto pins =
    make_family("overwatch_version_pinned_tasks", "Unfinished tasks that are pinned to a version.", metric_type::gauge);
  for (const auto& [version, count] : in_use)
    pins.samples.push_back({{{"version", version}}, static_cast<double>(count), {}});
  if (const auto attempts = std::ranges::find(all, version_attempts_family, &metric_family::name);
      attempts != all.end()) {
    auto& samples = attempts->samples;
    std::erase_if(samples, [&](const auto& x) { return !in_use.contains(x.labels.at("version")); });
    for (const auto& x : samples)
      in_use.erase(x.labels.at("version"));
    for (const auto& version : std::views::keys(in_use))
      for (const auto* outcome : {"completed", "failed"})
        samples.push_back({{{"version", version}, {"outcome", outcome}}, 0, {}});
  }
  all.push_back(std::move(pins));
}

} // namespace overwatch
