#include "actors/state/older/older_ready_tasks.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/values/shared_limit.hpp"

#include <set>
#include <utility>

namespace overwatch {

older_ready_tasks::older_ready_tasks(partition_context& context, const task_table& tasks)
  : context_{context}, tasks_{tasks}, next_{context.base.get(key_space::state, position_key())} {}

std::string older_ready_tasks::position_key() const {
  return keys::limits(context_.partition, keys::limit_table::older_ready);
}

std::vector<task_id> older_ready_tasks::take_slice() {
  if (!next_)
    return {};
  const auto slice = tasks_.queued_from(*next_, tasks_per_entry);
  if (slice.size() < tasks_per_entry) {
    next_.reset();
    context_.unwritten.erase(key_space::state, position_key());
  } else {
    next_ = slice.back() + '\0';
    context_.unwritten.put(key_space::state, position_key(), *next_);
  }
  std::set<std::pair<std::optional<timestamp>, task_id>> by_age;
  for (const auto& key : slice)
    if (const auto task = tasks_.peek(keys::id_of(key));
        task && task->state.waits_for.empty() && has_ordered_name(*task->spec))
      by_age.emplace(task->state.queued_at, task->spec->id);
  std::vector<task_id> result;
  result.reserve(by_age.size());
  for (const auto& [queued_at, id] : by_age)
    result.push_back(id);
  return result;
}

} // namespace overwatch
