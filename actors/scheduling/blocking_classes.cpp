#include "actors/scheduling/blocking_classes.hpp"

#include "actors/state/documents/awaited_class_setting.hpp"
#include "actors/state/documents/drain_setting.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

// A new leader knows which pools exist only after `adopt_timeout_`, so no recorded deadline ends before that.
void blocking_classes::expect(const role_report& x, time_point now, timestamp wall_time) {
  for (const auto& task_type : x.task_types)
    type_deadlines_[task_type] = now + patience();
  for (const auto& [key, value] : x.settings)
    if (const auto id = awaited_class(key)) {
      const auto left = std::chrono::ceil<milliseconds>(awaited_until.decode(value) - wall_time);
      recorded_[*id] = now + std::clamp(left, adopt_timeout_, patience());
      unrecorded_.insert(*id);
    }
  for (const auto& one : x.blocking_classes) {
    add(one);
    if (const auto recorded = recorded_.find(one.id); recorded != recorded_.end())
      classes_[one.id].deadline = recorded->second;
    else if (one.steps_aside)
      classes_[one.id].deadline = now;
  }
}

void blocking_classes::add(const blocking_class& x) {
  auto& own = classes_[x.id];
  own.sample.task_type = x.task_type;
  own.sample.subsystem = x.subsystem;
  own.sample.placement = x.placement;
  own.sample.required_gates = x.required_gates;
  own.sample.resources.memory_mb = x.memory_mb;
  if (!x.pinned_version.empty())
    own.sample.further.set(pinned_version, x.pinned_version);
  own.steps_aside = x.steps_aside;
  undecided_.insert(x.id);
}

void blocking_classes::follow(const applied_entry& x, time_point now) {
  for (const auto& one : x.blocking_classes) {
    if (one.groups > 0) {
      add(one);
      continue;
    }
    classes_.erase(one.id);
    if (recorded_.contains(one.id))
      unrecorded_.insert(one.id);
    else
      unrecorded_.erase(one.id);
  }
  for (const auto& [key, value] : x.settings)
    if (const auto node = drained_node(key); node && !value.empty())
      for (const auto& [who, pool] : nodes_.pools())
        if (pool->host->name == *node)
          await_types_of(*pool, now);
  for (const auto& [key, value] : x.settings)
    if (const auto name = setting_suffix(key, drained_workers_setting); name && !value.empty())
      for (const auto& [who, pool] : nodes_.server_pools())
        if (pool->worker.name == *name)
          await_types_of(*pool, now);
  auto is_gate = [](const document_change& y) { return y.kind == document_kind::gate; };
  has_new_gates_ = has_new_gates_ || std::ranges::any_of(x.documents, is_gate);
}

void blocking_classes::note_departure(const fleet::pool& x, time_point now) {
  if (!x.host->work.draining && !x.work.is_drained) // otherwise the drain was its departure
    await_types_of(x, now);
}

void blocking_classes::await_types_of(const fleet::pool& x, time_point now) {
  if (!x.task_type.empty())
    type_deadlines_[x.task_type] = now + patience();
  for (const auto& task_type : x.edge.task_types)
    type_deadlines_[task_type] = now + patience();
}

bool blocking_classes::cannot_run(uint64_t id, known_class& x, time_point now) {
  const auto& task_type = x.sample.task_type;
  if (nodes_.has_pool_for(task_type, ready_key_of(x.sample, {}))) {
    x.deadline.reset();
  } else if (!x.deadline) {
    const auto of_type = type_deadlines_.find(task_type);
    x.deadline = of_type != type_deadlines_.end() ? of_type->second : now;
  }
  const auto is_awaited = x.deadline && now < *x.deadline;
  if (is_awaited)
    awaited_.emplace(*x.deadline, id);
  if (is_awaited || recorded_.contains(id))
    unrecorded_.insert(id);
  return (x.deadline && !is_awaited) || nodes_.is_paused(task_type) || running_.finds_closed_gate(x.sample);
}

void blocking_classes::add_to(command_batch& entry, time_point now) {
  const auto has_new_gates = std::exchange(has_new_gates_, false);
  if (std::exchange(fleet_changes_, nodes_.changes()) != nodes_.changes() || has_new_gates)
    for (const auto& [id, own] : classes_)
      undecided_.insert(id);
  for (; !awaited_.empty() && awaited_.begin()->first <= now; awaited_.erase(awaited_.begin()))
    undecided_.insert(awaited_.begin()->second);
  for (const auto id : std::exchange(undecided_, {}))
    if (const auto own = classes_.find(id); own != classes_.end())
      if (const auto is_aside = cannot_run(id, own->second, now);
          std::exchange(own->second.steps_aside, is_aside) != is_aside)
        entry.commands.emplace_back(step_aside_command{id, is_aside});
}

// A deadline that has passed needs no setting, because the class has stepped aside in the same entry.
void blocking_classes::record_deadlines(command_batch& entry, time_point now, timestamp wall_time) {
  for (const auto id : std::exchange(unrecorded_, {})) {
    const auto own = classes_.find(id);
    const auto deadline = own != classes_.end() ? own->second.deadline.value_or(now) : now;
    if (deadline <= now) {
      if (recorded_.erase(id) > 0)
        entry.commands.emplace_back(setting_command{awaited_class_setting(id), {}});
    } else if (std::exchange(recorded_[id], deadline) != deadline) {
      const auto end = std::chrono::ceil<milliseconds>(wall_time + (deadline - now));
      entry.commands.emplace_back(setting_command{awaited_class_setting(id), awaited_until.encode(end)});
    }
  }
}

std::optional<blocking_classes::time_point> blocking_classes::next_time() const {
  return awaited_.empty() ? std::nullopt : std::optional{awaited_.begin()->first};
}

} // namespace overwatch
