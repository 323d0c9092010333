#include "actors/state/log/command_replies.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/worker.hpp"

#include <algorithm>

/// The attempts whose handlers keep exclusive names long after their stop; see `messages/exclusive_names.hpp`.
namespace overwatch {

command_result partition_state::run(const free_keys_command& x, task_entry& task, applied_entry& out) {
  if (task.state.status != task_status::running || task.state.fence != x.fence)
    return refused(x.id, wrong_status(x.id, task.state.status, "the attempt has ended"));
  admission_.free_keys(task, out);
  return accepted(x.id, task.state.status);
}

std::vector<overdue_attempt> partition_state::overdue_attempts(timestamp now) const {
  std::vector<overdue_attempt> result;
  for (const auto* spec : tasks_.running()) {
    const auto name = std::ranges::find_if(spec->resources.exclusive, is_users_name);
    const auto task = name != spec->resources.exclusive.end() ? tasks_.peek(spec->id) : std::nullopt;
    if (!task || !task->state.started_at || !failover_terms_of(task->state.worker))
      continue;
    const auto stopped_at = std::min<timestamp>({*task->state.started_at + spec->timeout, spec->deadline.value_or(now),
                                                 task->spec->further.get(cancel_requested_at).value_or(now)});
    if (now - stopped_at >= overdue_after && result.size() < max_overdue_attempts)
      result.push_back({spec->id, spec->task_type, task->state.worker, *name});
  }
  return result;
}

} // namespace overwatch
