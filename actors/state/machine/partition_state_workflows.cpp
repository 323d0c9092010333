#include "actors/state/log/command_replies.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/documents/rename_setting.hpp"
#include "actors/state/values/task_template.hpp"
#include "actors/state/workflows/owed_compensation.hpp"
#include "messages/compensation.hpp"
#include "messages/undo_start.hpp"
#include "messages/worker.hpp"

#include <algorithm>
#include <set>

/// The workflow commands that add or cancel tasks. The scheduler orders compensations:
/// `actors/scheduling/rollbacks.hpp`.
namespace overwatch {

command_result partition_state::run(const workflow_command& x, applied_entry& out) {
  const auto& id = x.record.id;
  if (workflows_.lookup(id))
    return accepted(id, task_status::pending, true);
  std::vector<std::string> unique_keys;
  std::set<task_id> members;
  for (size_t i = 0; i < x.tasks.size(); ++i) {
    const auto& spec = *x.tasks[i].spec;
    auto refuse = [&](const char* field, std::string message) {
      return refused(id, {ec::conflict, "/tasks/" + std::to_string(i) + field, std::move(message)});
    };
    if (tasks_.lookup(spec.id))
      return refuse("/id", "task " + to_string(spec.id) + " already exists");
    if (auto fault = lifecycle_.check_gates(spec)) // the command has the tasks in another order than the request
      return refused(id, {fault.code, "/tasks" + fault.field, "task " + x.record.tasks[i].name + ": " + fault.message});
    for (const auto& parent : spec.depends_on)
      if (!members.count(parent) && !context_.is_remote(parent) && !tasks_.lookup(parent))
        return refuse("/depends_on", "there is no task " + to_string(parent) + ": the workflow was not stored");
    members.insert(spec.id);
    if (spec.unique_key.empty())
      continue;
    if (keys_.holder_of(spec.unique_key) || std::count(unique_keys.begin(), unique_keys.end(), spec.unique_key) > 0)
      return refuse("/unique_key", "the unique key " + spec.unique_key + " is in use: the workflow was not stored");
    unique_keys.push_back(spec.unique_key);
  }
  auto& stored = workflows_.add(x.record, static_cast<uint32_t>(x.tasks.size()));
  stored.may_restore_files = context_.format >= undo_paths_format &&
                             x.record.compensation == compensation_status::ready &&
                             std::any_of(x.tasks.begin(), x.tasks.end(), [](const submission& task) {
                               return !task.spec->snapshot.files.empty() && !has_compensating_task(*task.spec);
                             });
  for (const auto& task : x.tasks) { // parents come first
    lifecycle_.add_task(task, false, out);
    settle_ended(out); // from the cache
  }
  workflows_.report(stored.record, out);
  return accepted(id, task_status::pending);
}

command_result partition_state::run(const cancel_workflow_command& x, applied_entry& out) {
  auto* workflow = workflows_.lookup(x.id);
  if (!workflow)
    return no_such_workflow(x.id);
  if (workflow->unfinished == 0)
    return refused(x.id, {ec::conflict, "/status",
                          "workflow " + to_string(x.id) + " is " + std::string{name_of(workflow->record.status)} +
                            "; a finished workflow cannot be cancelled"});
  workflow->record.cancel_reason = x.reason;
  workflows_.touch(x.id);
  cancel_members(workflow->record, x.reason, out);
  return accepted(x.id, task_status::cancelled);
}

void partition_state::cancel_members(const workflow_record& record, const std::string& reason, applied_entry& out) {
  auto members = record.tasks; // which change under way
  for (const auto& member : members)
    if (auto* task = is_terminal(member.status) ? nullptr : tasks_.lookup(member.id))
      if (!is_terminal(task->state.status)) {
        if (task->spec->further.get(replaced_by)) // it is still stopping, and the workflow no longer wants its work
          tasks_.edit_spec(*task).further.take(replaced_by);
        if (context_.format >= undo_paths_format && !record.failed_task.empty() && !task->spec->snapshot.files.empty())
          tasks_.edit_spec(*task).further.set(cause_of_undo, undo_cause::failure);
        lifecycle_.cancel(*task, reason, out);
      }
}

// Idempotent: a new leader proposes it again to learn whether the task has ended.
command_result partition_state::run(const compensate_command& x, task_entry& step, applied_entry& out) {
  const auto of = step.spec;
  auto* workflow = workflows_.lookup(of->workflow);
  const auto* member = workflow != nullptr ? member_of(workflow->record, x.id) : nullptr;
  auto undo = of->further.get(compensating_task);
  const auto is_deferred = is_in_phase(*of, owed_undo::phase::awaits_return);
  const auto is_due =
    is_deferred || (member != nullptr && workflow->record.compensation == compensation_status::running);
  if (!is_due || !undo || step.state.status != task_status::completed)
    return refused(x.id, wrong_status(x.id, step.state.status, "it is not due for compensation"));
  auto* earlier = tasks_.lookup(of->further.get(compensated_by).value_or(task_id{}));
  const auto is_running = is_deferred ? earlier != nullptr && !is_terminal(earlier->state.status)
                                      : member->rollback == rollback_status::running;
  const auto moves = x.leaves_node && of->placement.empty() && undo->spec->placement.empty();
  if (is_running) {
    const auto has_moved = moves && earlier != nullptr && earlier->spec->placement.empty();
    if (!moves || has_moved || earlier == nullptr || earlier->state.fence.attempt > 0 ||
        earlier->spec->further.get(retry_of))
      return accepted(x.id, task_status::running, !has_moved);
  } else if (!is_deferred && member->rollback != rollback_status::none) {
    return accepted(x.id, member->rollback == rollback_status::done ? task_status::completed : task_status::failed,
                    true);
  }
  constexpr uint64_t last_sequence = 0xFFF; // of the ids of one millisecond
  const auto id = tasks_.unused_id({first_task_id_at(context_.now()).high + last_sequence, x.id.low});
  auto spec = task_from_template(*undo->spec, id, {origin_kind::task, to_string(x.id)}, context_.now());
  spec->workflow = of->workflow;
  spec->depends_on = {x.id};
  for (const auto& pair : of->context)
    if (spec->context.size() < task_limits::list_entries)
      spec->context.insert(pair);
  if (context_.format >= queue_format && spec->fairness_key.empty())
    spec->fairness_key = of->fairness_key;
  if (x.runs_on_node && !moves && follows_its_step(*spec, step.state))
    spec->placement.node = current_node_name(settings_, step.state.node, step.state.started_at);
  spec->further.set(compensates, x.id);
  if (context_.format >= owed_undo_format)
    spec->further.set(precedes_restores, true);
  auto result = lifecycle_.add_task({std::move(spec), undo->payload}, false, out);
  workflows_.begin_compensation(x.id, result.id);
  if (moves)
    undos_.compensation_moved(step, out);
  if (is_running)
    lifecycle_.cancel(*earlier, "its server was removed, so task " + to_string(result.id) + " runs instead", out);
  return accepted(x.id, task_status::running);
}

} // namespace overwatch
