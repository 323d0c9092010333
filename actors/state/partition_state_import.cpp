#include "actors/state/partition_state.hpp"
#include "actors/state/partition_state_replies.hpp"

/// Tasks of other systems.
namespace overwatch {

// What had ended there counts among the tasks, and not among what was done here; nobody is told of it.
command_result partition_state::run(const import_command& x, applied_entry& out) {
  const auto& id = x.task.spec->id;
  auto bring_log = [&](entry& task) {
    if (format_ >= output_format)
      outputs_.add(id, x.log);
    else
      task.log = x.log;
    dirty_bytes_ += size_of_log(x.log);
  };
  if (const auto* found = lookup(id))
    return accepted(id, found->state.status, true);
  if (!is_terminal(x.state.status)) {
    auto result = add_task(x.task, false, out);
    if (!result.error && !result.existing)
      bring_log(tasks_.at(id));
    return result;
  }
  auto& task = new_entry(x.task);
  task.state = x.state;
  task.result = x.result;
  count(task, 1);
  touch(task);
  dirty_bytes_ += x.result ? x.result->size() : 0;
  bring_log(task);
  return accepted(id, task.state.status);
}

} // namespace overwatch
