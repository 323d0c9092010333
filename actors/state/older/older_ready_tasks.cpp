#include "actors/state/older/older_ready_tasks.hpp"

#include <set>
#include <utility>

namespace overwatch {

older_ready_tasks::older_ready_tasks(partition_context& context, const task_table& tasks, search x)
  : context_{context}, tasks_{tasks}, search_{x}, next_{context.base.get(key_space::state, position_key())} {}

std::string older_ready_tasks::position_key() const { return keys::limits(context_.partition, search_.table); }

std::vector<task_id> older_ready_tasks::take_slice() {
  if (!next_)
    return {};
  const auto end = keys::after_prefix(keys::prefix(context_.partition, 'i'));
  const auto slice = search_.is_reverse ? tasks_.queued_in({}, next_->empty() ? end : *next_, tasks_per_entry, true)
                                        : tasks_.queued_in(*next_, end, tasks_per_entry, false);
  if (slice.size() < tasks_per_entry) {
    next_.reset();
    context_.unwritten.erase(key_space::state, position_key());
  } else {
    next_ = search_.is_reverse ? slice.back() : slice.back() + '\0';
    context_.unwritten.put(key_space::state, position_key(), *next_);
  }
  std::set<std::pair<std::optional<timestamp>, task_id>> by_age;
  for (const auto& key : slice)
    if (const auto task = tasks_.peek(keys::id_of(key));
        task && task->state.waits_for.empty() && search_.is_wanted(*task))
      by_age.emplace(task->state.queued_at, task->spec->id);
  std::vector<task_id> result;
  result.reserve(by_age.size());
  for (const auto& [queued_at, id] : by_age)
    result.push_back(id);
  return result;
}

} // namespace overwatch
