#include "actors/scheduling/stalled_classes.hpp"

#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/documents/stall_setting.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

auto settings_with_prefix(const stalled_classes::settings& all, const std::string& prefix) {
  return std::ranges::subrange{all.lower_bound(prefix), all.lower_bound(keys::after_prefix(prefix))};
}

// A task whose gate is closed on the nodes of its workers waits for that gate.
ready_key without_gates(ready_key x) {
  if (x.where) {
    auto where = std::make_shared<task_placement>(*x.where);
    std::erase_if(where->labels, [](const auto& label) { return label.first.starts_with(gate_nodes_prefix); });
    x.where = std::move(where);
  }
  return x;
}

// Null if no task in memory needs a worker.
const ready_key* oldest_that_needs_worker(const tenant_lanes& queue) {
  const ready_key* result = nullptr;
  queue.for_each_lane([&](const window<ready_key>& lane) {
    const auto first = std::ranges::find_if(lane.keys(), &ready_key::needs_worker);
    if (first != lane.keys().end() && (result == nullptr || first->queued < result->queued))
      result = &*first;
    return true;
  });
  return result;
}

} // namespace

stalled_classes::stalled_classes(const fleet& nodes, partition_id partition, const settings& stored)
  : nodes_{&nodes}, prefix_{stalled_since.key(std::to_string(partition) + '.')} {
  for (const auto& [name, value] : settings_with_prefix(stored, prefix_))
    stalls_.emplace(name, stall{stalled_since.decode(value)});
}

void stalled_classes::follow_fleet() {
  if (std::exchange(fleet_changes_, nodes_->changes()) != nodes_->changes())
    std::erase_if(stalls_, [this](const auto& x) {
      return x.second.sample &&
             (nodes_->is_paused(x.second.task_type) || nodes_->has_pool_for(x.second.task_type, *x.second.sample));
    });
}

std::vector<stalled_tasks> stalled_classes::find(const ready_queue& ready, timestamp now) {
  for (auto& [name, x] : stalls_)
    x.missing_since = x.missing_since.value_or(now);
  std::vector<stalled_tasks> result;
  std::map<std::string, size_t> found_of_type;
  ready.for_each_queue([&](const std::string& task_type, const tenant_lanes& queue) {
    const auto* next = queue.next();
    if (next == nullptr || (next->where && !next->where->node.empty()))
      return;
    const auto name = prefix_ + std::to_string(queue.id().constraints) + '.' + task_type;
    auto sample = without_gates(*next);
    if (nodes_->is_paused(task_type) || nodes_->has_pool_for(task_type, sample)) {
      stalls_.erase(name);
      return;
    }
    if (!stalls_.contains(name) && stalls_.size() >= max_classes)
      return;
    const auto* oldest = oldest_that_needs_worker(queue);
    if (oldest == nullptr || ++found_of_type[task_type] > max_classes_of_type)
      return;
    auto& own = stalls_.try_emplace(name, stall{now}).first->second;
    const auto duration = std::chrono::duration_cast<milliseconds>(now - std::max(own.since, oldest->queued));
    result.push_back(
      {task_type, sample.where ? sample.where->labels : settings{}, oldest->id, std::max(duration, milliseconds{0})});
    own = {std::min(own.since, now), std::nullopt, task_type, std::move(sample)};
  });
  std::erase_if(stalls_, [now](const auto& x) {
    return x.second.missing_since && now - *x.second.missing_since >= recorded_after;
  });
  return result;
}

std::vector<setting_command> stalled_classes::changes_to(const settings& stored, timestamp now) const {
  std::vector<setting_command> result;
  for (const auto& [name, value] : settings_with_prefix(stored, prefix_))
    if (!stalls_.contains(name))
      result.push_back({name, {}});
  for (const auto& [name, x] : stalls_) {
    auto value = stalled_since.encode(x.since);
    const auto old = stored.find(name);
    if (old != stored.end() ? old->second != value : !x.missing_since && now - x.since >= recorded_after)
      result.push_back({name, std::move(value)});
  }
  return result;
}

} // namespace overwatch
