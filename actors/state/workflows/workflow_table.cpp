#include "actors/state/workflows/workflow_table.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/scope_set.hpp"
#include "messages/codec.hpp"
#include "messages/compensation.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

workflow_status status_of(const workflow_record& record) {
  auto any = [&](task_status status) {
    return std::ranges::any_of(record.tasks, [&](const auto& x) { return x.status == status; });
  };
  if (any(task_status::failed))
    return workflow_status::failed;
  return any(task_status::cancelled) ? workflow_status::cancelled : workflow_status::completed;
}

} // namespace

workflow_table::workflow_table(const partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  for (const auto& id : context.ids_with(keys::prefix(context.partition, 'y')))
    lookup(id);
}

// Format 1 stored a workflow under the partition that its id names, even if that is another one.
std::optional<workflow_state> workflow_table::load(const task_id& id) const {
  auto read = [&](partition_id partition) {
    return read_stored<workflow_state>(context_.base, keys::workflow(partition, id), "a stored workflow is readable");
  };
  auto own = read(context_.partition);
  return own || id.partition() == context_.partition ? std::move(own) : read(id.partition());
}

workflow_state* workflow_table::lookup(const task_id& id) {
  if (id.is_nil())
    return nullptr;
  if (auto i = workflows_.find(id); i != workflows_.end())
    return i->second.stored > 0 ? &i->second : nullptr;
  auto stored = load(id);
  return stored ? &workflows_.emplace(id, std::move(*stored)).first->second : nullptr;
}

workflow_state& workflow_table::add(const workflow_record& record, uint32_t tasks) {
  auto& stored = workflows_[record.id] = workflow_state{record, tasks, tasks};
  stored.record.created_at = context_.now();
  touch(record.id);
  return stored;
}

void workflow_table::report(const workflow_record& record, applied_entry& out) {
  touch(record.id);
  out.workflows.push_back(std::make_shared<const workflow_record>(record));
}

// -- members -------------------------------------------------------------------

workflow_table::member_end workflow_table::member_ended(const task_entry& task, task_status status) {
  const auto& spec = *task.spec;
  auto* workflow = lookup(spec.workflow);
  auto* member = workflow ? member_of(workflow->record, spec.id) : nullptr;
  if (!member || is_terminal(member->status) || !is_terminal(status))
    return {};
  auto& record = workflow->record;
  member->status = status;
  member->rollback = task.state.rollback;
  --workflow->unfinished;
  touch(record.id);
  if (status != task_status::failed || !record.failed_task.empty())
    return {workflow, false};
  record.failed_task = member->name;
  return {workflow, record.compensation == compensation_status::ready};
}

const task_entry* workflow_table::follow_replacement(const task_entry& ended) {
  const auto& old = *ended.spec;
  auto* workflow = lookup(old.workflow);
  auto* member = workflow != nullptr ? member_of(workflow->record, old.id) : nullptr;
  const auto found = member != nullptr && !is_terminal(member->status) ? tasks_.continuation_of(ended) : std::nullopt;
  if (!found || !found->spec->workflow.is_nil() || found->spec->depends_on.size() < member->depends_on.size())
    return nullptr;
  auto& next = *tasks_.lookup(found->spec->id);
  auto& spec = tasks_.edit_spec(next);
  spec.workflow = old.workflow;
  if (has_snapshot_scope(spec))
    spec.keep_snapshot = std::max(spec.keep_snapshot, old.keep_snapshot);
  if (const auto undo = old.further.get(compensating_task))
    spec.further.set(compensating_task, *undo);
  member->id = spec.id;
  ++workflow->stored;
  touch(old.workflow);
  return &next;
}

void workflow_table::finish_if_done(workflow_state& workflow, applied_entry& out) {
  auto& record = workflow.record;
  if (workflow.unfinished > 0)
    return;
  record.status = status_of(record);
  auto is_ready = record.compensation == compensation_status::ready;
  auto is_cancelled = record.status == workflow_status::cancelled;
  const auto has_undos = is_ready && is_cancelled && (has_compensating_tasks(record) || has_kept_snapshots(record));
  if (has_undos || (is_ready && record.status == workflow_status::failed)) {
    record.compensation = compensation_status::running; // the scheduler does it
  } else {
    if (is_ready)
      record.compensation = compensation_status::off;
    workflow.compensation_skipped = is_ready && is_cancelled && context_.format >= retry_format;
    finish(record, out);
  }
  report(record, out);
}

void workflow_table::finish(workflow_record& record, applied_entry& out) {
  record.finished_at = context_.now();
  keep_for_retry(record);
  if (context_.format < owed_undo_format)
    return;
  for (const auto& member : record.tasks)
    if (auto* task = tasks_.lookup(member.id); task != nullptr && task->spec->further.get(kept_for_workflow)) {
      tasks_.edit_spec(*task).further.take(kept_for_workflow);
      out.unneeded_snapshots.push_back({*task->spec, task->state, {}, {}});
    }
}

bool workflow_table::may_compensate(const task_id& id) {
  const auto* workflow = lookup(id);
  return workflow != nullptr && !workflow->record.finished_at &&
         workflow->record.compensation == compensation_status::ready;
}

undo_cause workflow_table::cause_of_undo_in(const task_id& id) {
  const auto* workflow = lookup(id);
  if (workflow == nullptr)
    return undo_cause::repair;
  return workflow->record.status == workflow_status::failed ? undo_cause::failure : undo_cause::cancel;
}

void workflow_table::member_rolled_back(const task_entry& x) {
  auto* workflow = lookup(x.spec->workflow);
  auto* member = workflow ? member_of(workflow->record, x.spec->id) : nullptr;
  if (!member)
    return;
  member->rollback = x.state.rollback;
  touch(workflow->record.id);
  auto& record = workflow->record;
  if (context_.format >= owed_undo_format && record.compensation == compensation_status::failed &&
      is_compensated(record))
    record.compensation = compensation_status::done;
  if (context_.format >= undo_paths_format && record.compensation == compensation_status::done &&
      x.state.rollback == rollback_status::failed && owed_undo_of(*x.spec))
    record.compensation = compensation_status::failed; // the work that superseded it has been rolled back
}

void workflow_table::member_removed(const task_spec& spec) {
  if (auto* workflow = lookup(spec.workflow)) {
    --workflow->stored;
    touch(workflow->record.id);
  }
}

// Retention would otherwise delete the early tasks of a long workflow as soon as it has ended.
void workflow_table::keep_for_retry(const workflow_record& record) {
  if (context_.format < retry_format || record.status == workflow_status::completed)
    return;
  for (const auto& member : record.tasks)
    if (auto* task = tasks_.lookup(member.id))
      if (task->state.finished_at < context_.now() - std::chrono::seconds{1})
        tasks_.edit_spec(*task).further.set(kept_since, context_.now());
}

// -- compensation --------------------------------------------------------------

void workflow_table::begin_compensation(const task_id& step_id, const task_id& task) {
  auto& step = *tasks_.lookup(step_id); // the task's parent
  tasks_.edit_spec(step).further.set(compensated_by, task);
  if (is_in_phase(*step.spec, owed_undo::phase::given_up)) // it is wanted again
    tasks_.edit_spec(step).further.take(undo_owed);
  auto* workflow = lookup(step.spec->workflow);
  if (workflow == nullptr)
    return;
  ++workflow->stored;
  if (auto* member = member_of(workflow->record, step_id))
    member->rollback = rollback_status::running;
  touch(workflow->record.id);
}

void workflow_table::end_compensation(const task_entry& task, applied_entry& out) {
  auto step_id = task.spec->further.get(compensates);
  auto* step = step_id ? tasks_.lookup(*step_id) : nullptr;
  if (step == nullptr || step->spec->further.get(compensated_by) != task.spec->id)
    return;
  const auto status = task.state.status;
  auto& state = step->state;
  state.rollback = status == task_status::completed ? rollback_status::done : rollback_status::failed;
  state.rollback_message = "compensating task " + to_string(task.spec->id) + " " + std::string{name_of(status)};
  if (status == task_status::failed)
    state.rollback_message += ": " + task.state.error.message;
  else if (status == task_status::cancelled && context_.format >= owed_undo_format && !task.state.cancel_reason.empty())
    state.rollback_message += ": " + task.state.cancel_reason;
  tasks_.touch(*step);
  member_rolled_back(*step);
  report_change(change_kind::rollback, *step, state.status, out);
  auto* workflow = lookup(step->spec->workflow);
  if (workflow != nullptr && workflow->record.compensation == compensation_status::failed &&
      is_compensated(workflow->record))
    workflow->record.compensation = compensation_status::done;
}

command_result workflow_table::finish_compensation(const compensated_command& x, applied_entry& out) {
  auto* workflow = lookup(x.id);
  if (!workflow)
    return no_such_workflow(x.id);
  auto& record = workflow->record;
  if (record.compensation != compensation_status::running)
    return refused(x.id, {ec::conflict, "/compensation", "workflow " + to_string(x.id) + " is not being compensated"});
  // A compensating task may have been retried since, or a node may have returned.
  auto done = has_compensating_tasks(record) || context_.format >= owed_undo_format ? is_compensated(record) : x.done;
  record.compensation = done ? compensation_status::done : compensation_status::failed;
  finish(record, out);
  report(record, out);
  return accepted(x.id, task_status::failed);
}

bool workflow_table::has_compensating_tasks(const workflow_record& record) {
  return context_.format >= retry_format && std::ranges::any_of(record.tasks, [this](const auto& member) {
           const auto* task = tasks_.lookup(member.id);
           return task != nullptr && has_compensating_task(*task->spec);
         });
}

bool workflow_table::has_kept_snapshots(const workflow_record& record) {
  return context_.format >= owed_undo_format && std::ranges::any_of(record.tasks, [this](const auto& member) {
           const auto* task = tasks_.lookup(member.id);
           return task != nullptr && task->state.snapshot_until && has_snapshot_scope(*task->spec);
         });
}

// True if every completed task that can be undone has been.
bool workflow_table::is_compensated(const workflow_record& record) {
  return std::ranges::all_of(record.tasks, [this](const workflow_member& member) {
    if (member.status != task_status::completed || member.rollback == rollback_status::done)
      return true;
    const auto* task = member.rollback == rollback_status::none ? tasks_.lookup(member.id) : nullptr;
    if (task == nullptr)
      return member.rollback == rollback_status::none;
    auto has_snapshot = task->state.snapshot_until && has_snapshot_scope(*task->spec);
    return !has_snapshot && !has_compensating_task(*task->spec);
  });
}

// -- queries and writing -------------------------------------------------------

std::optional<workflow_record> workflow_table::find(const task_id& id) const {
  auto known = workflows_.find(id);
  auto found = known != workflows_.end() ? std::optional{known->second} : load(id);
  if (!found || found->stored == 0)
    return std::nullopt;
  auto& record = found->record; // it is updated only when a member ends
  std::vector<task_id> open;
  for (const auto& member : record.tasks)
    if (!is_terminal(member.status))
      open.push_back(member.id);
  for (const auto& task : tasks_.statuses_of(open).tasks)
    member_of(record, task.id)->status = task.status;
  return std::move(record);
}

std::vector<workflow_record> workflow_table::unfinished() const {
  std::vector<workflow_record> result;
  for (const auto& [id, x] : workflows_)
    if (!x.record.finished_at && x.stored > 0)
      result.push_back(x.record);
  return result;
}

std::unordered_set<task_id> workflow_table::unfinished_members() const {
  std::unordered_set<task_id> members;
  for (const auto& [id, x] : workflows_)
    if (!x.record.finished_at)
      for (const auto& member : x.record.tasks)
        members.insert(member.id);
  return members;
}

void workflow_table::flush(write_batch& batch, uint64_t number) {
  last_flush_ = number;
  for (const auto& id : std::exchange(dirty_, {})) {
    const auto& x = workflows_.at(id);
    auto gone = x.stored == 0;
    if (id.partition() != context_.partition) {
      batch.erase(key_space::state, keys::workflow(id.partition(), id));
      batch.erase(key_space::state, keys::unfinished_workflow(id.partition(), id));
    }
    if (gone)
      batch.erase(key_space::state, keys::workflow(context_.partition, id));
    else
      batch.put(key_space::state, keys::workflow(context_.partition, id), encode(x));
    if (gone || x.record.finished_at)
      batch.erase(key_space::state, keys::unfinished_workflow(context_.partition, id));
    else
      batch.put(key_space::state, keys::unfinished_workflow(context_.partition, id), {});
  }
}

void workflow_table::flushed(uint64_t number) {
  if (number < last_flush_ || !dirty_.empty())
    return;
  for (auto i = workflows_.begin(); i != workflows_.end();)
    i = i->second.record.finished_at || i->second.stored == 0 ? workflows_.erase(i) : std::next(i);
}

} // namespace overwatch
