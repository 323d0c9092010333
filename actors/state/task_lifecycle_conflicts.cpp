#include "actors/state/task_lifecycle.hpp"

#include <algorithm>

/// What happens when a submit meets the holder of its unique key: see `conflict_policy`.
namespace overwatch {

// A child must neither cancel its own parent nor wait for it.
bool task_lifecycle::displaces(const task_spec& x, const task_entry* holder) const {
  if (context_.format < queue_format || (holder != nullptr && x.further.get(parent_task) == holder->spec->id))
    return false;
  if (x.further.get(on_conflict).value_or(conflict_rule{}).policy != conflict_policy::keep)
    return true;
  return holder != nullptr && holder->state.cancel_requested && !is_terminal(holder->state.status);
}

submission task_lifecycle::take_key(const submission& x, task_entry* holder, applied_entry& out) {
  auto spec = std::make_shared<task_spec>(*x.spec);
  const auto rule = spec->further.get(on_conflict).value_or(conflict_rule{});
  const auto why = "replaced by task " + to_string(spec->id);
  key_succession own{{}, context_.now()};
  if (holder != nullptr && !is_terminal(holder->state.status)) {
    own.after = holder->spec->id;
    if (holder->state.fence.attempt == 0) {
      const auto earlier = holder->spec->further.get(succession_of_key);
      own.first_created = std::min(own.first_created, earlier ? earlier->first_created : holder->spec->created_at);
      own.after = successions_.take_predecessor(*holder->spec).value_or(task_id{});
      cancel(*holder, why, out);
    }
  }
  if (auto* started = own.after.is_nil() ? nullptr : tasks_.lookup(own.after);
      started != nullptr && rule.policy == conflict_policy::cancel && !is_terminal(started->state.status))
    cancel(*started, why, out);
  if (rule.max_delay && spec->scheduled_at)
    spec->scheduled_at = std::min<timestamp>(*spec->scheduled_at, own.first_created + *rule.max_delay);
  if (!own.after.is_nil())
    successions_.link(own.after, spec->id);
  spec->further.set(succession_of_key, own);
  return {std::move(spec), x.payload};
}

// A successor that ends before it has started gives the key back, so the next submit still meets the running task.
void task_lifecycle::return_key(const task_spec& x) {
  const auto id = x.unique_key.empty() ? std::nullopt : successions_.take_predecessor(x);
  const auto* predecessor = id ? tasks_.lookup(*id) : nullptr;
  if (predecessor != nullptr && !is_terminal(predecessor->state.status) &&
      keys_.holder_of(x.unique_key).value_or(x.id) == x.id)
    keys_.claim(*predecessor->spec);
}

void task_lifecycle::admit_successor(const task_entry& ended, applied_entry& out) {
  if (context_.format < queue_format)
    return;
  const auto undone = ended.spec->further.get(rollback_of);
  const auto* predecessor = undone ? tasks_.lookup(*undone) : &ended;
  if (predecessor == nullptr || predecessor->spec->unique_key.empty() ||
      predecessor->state.rollback == rollback_status::running)
    return;
  const auto id = predecessor->spec->id;
  const auto successor = successions_.take_successor(id);
  if (auto* task = successor ? tasks_.lookup(*successor) : nullptr)
    settle_parent_of(*task, id, task_status::completed, out);
}

} // namespace overwatch
