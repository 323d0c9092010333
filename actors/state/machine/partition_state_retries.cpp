#include "actors/state/machine/partition_state.hpp"
#include "messages/retry_obstacle.hpp"

/// Predicts the refusal of a retry with the checks of the retry itself, but outside the Raft log.
namespace overwatch {

// The checks read every step, so a read of a large task goes without them.
void partition_state::add_retry_obstacle(task_record& task) {
  if (context_.format < step_keys_format || !is_terminal(task.state.status))
    return;
  const auto undone = task.spec.further.get(rollback_of);
  if (!undone && task.state.status == task_status::completed && !task.spec.further.get(may_owe))
    return;
  const auto count = steps_.peek_summary(undone.value_or(task.spec.id)).count;
  if ((count == 0 && !undone) || count > step_limits::page_steps)
    return;
  const auto& entry = *tasks_.lookup(task.spec.id);
  auto obstacle = step_commands_.check_key_allows_retry(entry);
  if (!obstacle)
    obstacle = step_commands_.check_undos_allow_retry(entry);
  if (obstacle)
    task.spec.further.set(retry_obstacle, obstacle);
  tasks_.evict_unchanged();
  if (!context_.dirty) // no flush is coming, which would drop the rows that were only read
    context_.flushed(0);
}

} // namespace overwatch
