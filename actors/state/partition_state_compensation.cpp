#include "actors/state/partition_state.hpp"
#include "actors/state/partition_state_replies.hpp"
#include "messages/compensation.hpp"

#include <algorithm>
#include <utility>

/// Compensating tasks of workflows. The scheduler decides their order (`actors/scheduling/rollbacks.hpp`). While one
/// runs, the step's `rollback` is `running` only in the workflow: in a task's state it means that a snapshot is
/// restored.
namespace overwatch {

// Idempotent: a new leader proposes it again to learn whether the task has ended.
command_result partition_state::run(const compensate_command& x, applied_entry& out) {
  auto* step = lookup(x.id);
  if (step == nullptr)
    return refused(x.id, no_such_task(x.id));
  const auto of = step->spec;
  auto* workflow = workflow_of(of->workflow);
  const auto* member = workflow != nullptr ? member_of(workflow->record, x.id) : nullptr;
  auto undo = of->further.get(compensating_task);
  if (member == nullptr || !undo || step->state.status != task_status::completed ||
      workflow->record.compensation != compensation_status::running)
    return refused(x.id, wrong_status(x.id, step->state.status, "it is not due for compensation"));
  if (member->rollback == rollback_status::running)
    return accepted(x.id, task_status::running, true);
  if (member->rollback != rollback_status::none)
    return accepted(x.id, member->rollback == rollback_status::done ? task_status::completed : task_status::failed,
                    true);
  constexpr uint64_t last_sequence = 0xFFF; // of the ids of one millisecond
  auto spec = std::make_shared<task_spec>(*undo->spec);
  spec->id = unused_id({first_task_id_at(totals_.last_time).high + last_sequence, x.id.low});
  spec->created_at = totals_.last_time;
  spec->origin = {origin_kind::task, to_string(x.id)};
  spec->workflow = of->workflow;
  spec->depends_on = {x.id};
  for (const auto& pair : of->context)
    if (spec->context.size() < task_limits::list_entries)
      spec->context.insert(pair);
  spec->further.set(compensates, x.id);
  auto result = add_task({std::move(spec), undo->payload}, false, out);
  begin_compensation(x.id, result.id);
  return accepted(x.id, task_status::running);
}

// `task` has been added: a compensating task, or a retry of one.
void partition_state::begin_compensation(const task_id& step_id, const task_id& task) {
  auto& step = *lookup(step_id); // the task's parent
  edit_spec(step).further.set(compensated_by, task);
  auto* workflow = workflow_of(step.spec->workflow);
  if (workflow == nullptr)
    return;
  ++workflow->stored;
  if (auto* member = member_of(workflow->record, step_id))
    member->rollback = rollback_status::running;
  touch_workflow(workflow->record.id);
}

// Does nothing unless `task` is the newest compensating task of a step.
void partition_state::end_compensation(const entry& task, applied_entry& out) {
  auto step_id = task.spec->further.get(compensates);
  auto* step = step_id ? lookup(*step_id) : nullptr;
  if (step == nullptr || step->spec->further.get(compensated_by) != task.spec->id)
    return;
  const auto status = task.state.status;
  auto& state = step->state;
  state.rollback = status == task_status::completed ? rollback_status::done : rollback_status::failed;
  state.rollback_message = "compensating task " + to_string(task.spec->id) + " " + std::string{name_of(status)};
  if (status == task_status::failed)
    state.rollback_message += ": " + task.state.error.message;
  touch(*step);
  member_rolled_back(*step);
  say(change_kind::rollback, *step, state.status, out);
  auto* workflow = workflow_of(step->spec->workflow);
  if (workflow != nullptr && workflow->record.compensation == compensation_status::failed &&
      is_compensated(workflow->record))
    workflow->record.compensation = compensation_status::done;
}

bool partition_state::has_compensating_tasks(const workflow_record& record) {
  return format_ >= retry_format && std::any_of(record.tasks.begin(), record.tasks.end(), [this](const auto& member) {
           const auto* task = lookup(member.id);
           return task != nullptr && has_compensating_task(*task->spec);
         });
}

// True if every completed task that can be undone has been.
bool partition_state::is_compensated(const workflow_record& record) {
  return std::all_of(record.tasks.begin(), record.tasks.end(), [this](const workflow_member& member) {
    if (member.status != task_status::completed || member.rollback == rollback_status::done)
      return true;
    const auto* task = member.rollback == rollback_status::none ? lookup(member.id) : nullptr;
    if (task == nullptr)
      return member.rollback == rollback_status::none;
    const auto& scope = task->spec->snapshot;
    auto has_snapshot = task->state.snapshot_until && (!scope.files.empty() || !scope.keys.empty());
    return !has_snapshot && !has_compensating_task(*task->spec);
  });
}

} // namespace overwatch
