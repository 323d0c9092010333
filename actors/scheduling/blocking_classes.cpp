#include "actors/scheduling/blocking_classes.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

void blocking_classes::expect(const role_report& x, time_point now) {
  inherited_types_ = {x.task_types.begin(), x.task_types.end()};
  inherited_until_ = now + patience_;
  for (const auto& one : x.blocking_classes)
    add(one);
}

void blocking_classes::add(const blocking_class& x) {
  const auto [own, is_new] = classes_.try_emplace(x.id);
  auto& sample = own->second.sample;
  sample.task_type = x.task_type;
  sample.subsystem = x.subsystem;
  sample.placement = x.placement;
  sample.required_gates = x.required_gates;
  sample.resources.memory_mb = x.memory_mb;
  own->second.steps_aside = x.steps_aside;
  if (is_new && !x.steps_aside && inherited_types_.count(x.task_type) > 0)
    own->second.awaited_until = inherited_until_;
  undecided_.insert(x.id);
}

void blocking_classes::follow(const applied_entry& x) {
  for (const auto& one : x.blocking_classes)
    if (one.groups > 0)
      add(one);
    else
      classes_.erase(one.id);
  auto is_gate = [](const document_change& y) { return y.kind == document_kind::gate; };
  has_new_gates_ = has_new_gates_ || std::any_of(x.documents.begin(), x.documents.end(), is_gate);
}

bool blocking_classes::cannot_run(uint64_t id, known_class& x, time_point now) {
  const auto& task_type = x.sample.task_type;
  if (std::exchange(x.has_pool, nodes_.has_pool_for(task_type, ready_key_of(x.sample, {}))) && !x.has_pool)
    x.awaited_until = now + patience_;
  if (nodes_.is_paused(task_type) || running_.finds_closed_gate(x.sample))
    return true;
  if (!x.has_pool && now < x.awaited_until)
    awaited_.emplace(x.awaited_until, id);
  return !x.has_pool && now >= x.awaited_until;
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

std::optional<blocking_classes::time_point> blocking_classes::next_time() const {
  return awaited_.empty() ? std::nullopt : std::optional{awaited_.begin()->first};
}

} // namespace overwatch
