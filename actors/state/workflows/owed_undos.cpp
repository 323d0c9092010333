#include "actors/state/workflows/owed_undos.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/scope_set.hpp"
#include "messages/compensation.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

using owed_phase = owed_undo::phase;

// The ids of the listed tasks follow.
std::string owing_prefix(partition_id partition) { return keys::prefix(partition, 'S') + 'o'; }

bool is_restoring(const task_entry& x) {
  return x.state.status == task_status::completed && x.state.rollback == rollback_status::running;
}

bool is_given_up(const task_entry& x) { return x.spec->further.get(undo_owed) && !owed_undo_of(*x.spec); }

owed_undo restore_of(const task_entry& x, owed_phase stage) {
  return {false, stage, x.spec->snapshot.files.empty() ? std::string{} : x.state.node};
}

std::vector<task_id> later_changes_of(const task_spec& x) {
  return x.further.get(later_changes).value_or(std::vector<task_id>{});
}

} // namespace

owed_undos::owed_undos(partition_context& context, task_table& tasks, admission_control& admission,
                       workflow_table& workflows, task_lifecycle& lifecycle)
  : context_{context}, tasks_{tasks}, admission_{admission}, workflows_{workflows}, lifecycle_{lifecycle} {
  for (const auto& id : context.ids_with(owing_prefix(context.partition)))
    if (const auto task = tasks.peek(id)) {
      owing_[task->spec->task_type].insert(id);
      admission_.reserve_files(*task->spec);
    }
}

// -- what is owed --------------------------------------------------------------

void owed_undos::owe(task_entry& x, const std::optional<owed_undo>& what) {
  if (context_.format < owed_undo_format || (!what && !x.spec->further.get(undo_owed)))
    return;
  if (what)
    tasks_.edit_spec(x).further.set(undo_owed, *what);
  else
    tasks_.edit_spec(x).further.take(undo_owed);
  if (is_terminal(x.state.status))
    list(*x.spec);
}

void owed_undos::list(const task_spec& x) {
  auto key = owing_prefix(context_.partition) + row_name(x.id);
  auto& ids = owing_[x.task_type];
  admission_.reserve_files(x);
  if (!owed_undo_of(x) && ids.erase(x.id) > 0)
    context_.unwritten.erase(key_space::state, std::move(key));
  else if (owed_undo_of(x) && ids.insert(x.id).second)
    context_.unwritten.put(key_space::state, std::move(key), {});
  if (ids.empty())
    owing_.erase(x.task_type);
}

void owed_undos::owe_compensation(task_entry& step) {
  const auto* task = tasks_.lookup(step.spec->further.get(compensated_by).value_or(task_id{}));
  if (!is_given_up(step))
    owe(step, owed_undo{true, owed_phase::open, task != nullptr ? task->spec->placement.node : std::string{}});
}

void owed_undos::task_ended(task_entry& x, applied_entry& out) {
  if (context_.format < owed_undo_format)
    return;
  if (x.spec->further.get(undo_owed))
    list(*x.spec);
  if (x.state.status == task_status::completed && x.state.fence.attempt > 0 && has_snapshot_scope(*x.spec)) {
    kept_.add_change(x);
    if (x.state.snapshot_until && workflows_.may_compensate(x.spec->workflow)) {
      tasks_.edit_spec(x).further.set(kept_for_workflow, true);
      const auto is_own = [&](const task_change& change) { return change.spec->id == x.spec->id; };
      if (const auto end = std::find_if(out.changes.rbegin(), out.changes.rend(), is_own); end != out.changes.rend())
        end->spec = x.spec; // the scheduler tells the node how long to keep the snapshot
    }
  }
  const auto step_id = x.spec->further.get(compensates);
  auto* step = step_id ? tasks_.lookup(*step_id) : nullptr;
  if (step == nullptr || step->spec->further.get(compensated_by) != x.spec->id)
    return;
  if (x.state.status != task_status::completed) {
    owe_compensation(*step);
    return;
  }
  owe(*step, std::nullopt);
  kept_.remove_change(x); // it has only reverted its step
  kept_.remove_change(*step);
}

void owed_undos::task_removed(const task_entry& x) {
  if (x.state.snapshot_until)
    kept_.forget(x);
}

void owed_undos::add_to(type_health_reply& health, timestamp now) const {
  auto& types = health.types;
  for (const auto& [task_type, ids] : owing_) {
    const auto place = std::lower_bound(types.begin(), types.end(), task_type,
                                        [](const type_health& x, const std::string& y) { return x.task_type < y; });
    if (place == types.end() || place->task_type != task_type)
      types.insert(place, type_health{task_type});
    health.unsettled[task_type] = {*ids.begin(), now};
  }
}

// -- rollbacks -----------------------------------------------------------------

bool owed_undos::keeps_snapshot(const task_entry& x) const {
  const auto& state = x.state;
  return needs_snapshot(*x.spec) ||
         (state.snapshot_until && state.finished_at &&
          context_.clock().age(*state.finished_at, context_.now()) < *state.snapshot_until - *state.finished_at);
}

command_result owed_undos::report(task_entry& task, rollback_status status, std::string message, applied_entry& out) {
  admission_.end_reservation(*task.spec, out);
  task.state.rollback = status;
  task.state.rollback_message = std::move(message);
  tasks_.touch(task);
  workflows_.member_rolled_back(task);
  report_change(change_kind::rollback, task, task.state.status, out);
  return accepted(task.spec->id, task.state.status);
}

command_result owed_undos::run(const rollback_command& x, task_entry& task, applied_entry& out) {
  const auto& state = task.state;
  const auto is_attempt = state.status == task_status::running;
  const auto begins = x.status == rollback_status::running;
  if (is_attempt ? !begins : state.status != task_status::completed && !needs_snapshot(*task.spec))
    return refused(x.id, wrong_status(x.id, state.status, "only a completed task can be rolled back"));
  if (begins && !is_attempt && awaits_restore(*task.spec))
    return refused(
      x.id, wrong_status(x.id, state.status, "its files are restored as soon as node " + state.node + " is reachable"));
  const auto runs =
    is_attempt ? state.rollback == rollback_status::running : is_restoring(task) || awaits_restore(*task.spec);
  if (begins == runs)
    return refused(x.id, wrong_status(x.id, state.status,
                                      runs ? "it is already being rolled back" : "its rollback has not started"));
  if (is_attempt)
    return report(task, x.status, x.message, out);
  return begins ? begin_rollback(x, task, out) : end_rollback(task, x.status, x.message, out);
}

// In a task that has not completed, `running` would mean that its steps are being undone.
command_result owed_undos::begin_rollback(const rollback_command& x, task_entry& task, applied_entry& out) {
  const auto is_completed = task.state.status == task_status::completed;
  const auto fail = [&](const std::string& why) {
    owe(task, restore_of(task, owed_phase::open));
    return report(task, rollback_status::failed, why, out);
  };
  if (x.is_automatic && task.state.rollback == rollback_status::done)
    return refused(x.id, wrong_status(x.id, task.state.status, "it has already been rolled back"));
  if (!keeps_snapshot(task) && x.is_automatic && !is_given_up(task))
    return fail("the snapshot has expired");
  if (!keeps_snapshot(task))
    return refused(x.id, {ec::conflict, "/id",
                          "no snapshot of task " + to_string(x.id) +
                            " is kept: submit a task with keep_snapshot to allow a rollback"});
  const auto& node = task.state.node;
  if (const auto* other = admission_.held_scope_among(is_completed ? admission_.scopes_for(*task.spec, node)
                                                                   : file_scopes_on(*task.spec, node)))
    return refused(x.id, {ec::conflict, x.is_automatic ? std::string{busy_scope_field} : "/id",
                          "a running task has " + describe_scope(*other) +
                            " in its snapshot, which overlaps: try again when it has ended"});
  if (const auto later = later_changes_of(*task.spec); x.is_automatic && !later.empty())
    return fail(refusal_to_erase(later));
  if (x.is_automatic != task.spec->further.get(restores_automatically).value_or(false))
    tasks_.edit_spec(task).further.set(restores_automatically, x.is_automatic);
  if (!is_completed)
    owe(task, restore_of(task, owed_phase::awaits_node));
  admission_.hold_scopes(task);
  return report(task, is_completed ? rollback_status::running : task.state.rollback, x.message, out);
}

command_result owed_undos::end_rollback(task_entry& task, rollback_status status, std::string message,
                                        applied_entry& out) {
  if (status == rollback_status::done && is_restoring(task) && !awaits_restore(*task.spec))
    lifecycle_.restore_keys(task, out);
  admission_.release_scopes(task, out);
  if (status != rollback_status::done) {
    owe(task, restore_of(task, owed_phase::open));
    return report(task, status, std::move(message), out);
  }
  task.drop_saved();
  task.state.snapshot_until.reset();
  owe(task, std::nullopt);
  if (task.spec->further.get(kept_for_workflow))
    tasks_.edit_spec(task).further.take(kept_for_workflow);
  if (const auto later = later_changes_of(*task.spec); !later.empty())
    message += "; this has erased " + describe_later_changes(later);
  if (task.state.status == task_status::completed)
    kept_.remove_change(task);
  else if (!unsettled_of(*task.spec).items.empty() || is_settling(*task.spec)) // the undos of its steps decide
    status = task.state.rollback;
  return report(task, status, std::move(message), out);
}

// -- time limits and operators -------------------------------------------------

// Keys belong to no node, so they do not wait for one.
command_result owed_undos::run(const overdue_undo_command& x, task_entry& task, applied_entry& out) {
  const auto& state = task.state;
  if (state.status == task_status::running) { // the `finish_command` follows
    owe(task, restore_of(task, owed_phase::awaits_node));
    return accepted(x.id, state.status);
  }
  if (state.status != task_status::completed || state.rollback == rollback_status::done || awaits_restore(*task.spec))
    return refused(x.id, wrong_status(x.id, state.status, "no undo of it is due"));
  if (is_restoring(task)) {
    lifecycle_.restore_keys(task, out);
    admission_.release_scopes(task, out);
    owe(task, restore_of(task, owed_phase::awaits_node));
    admission_.hold_scopes(task);
    return report(task, rollback_status::failed, x.message, out);
  }
  if (has_compensating_task(*task.spec))
    owe_compensation(task);
  else if (!task.spec->further.get(undo_owed))
    owe(task, restore_of(task, owed_phase::awaits_turn));
  task.state.rollback_message = x.message;
  tasks_.touch(task);
  return accepted(x.id, state.status);
}

command_result owed_undos::run(const give_up_undo_request& x, task_entry& task, applied_entry& out) {
  auto owed = owed_undo_of(*task.spec);
  if (!owed || !is_terminal(task.state.status))
    return refused(x.id, wrong_status(x.id, task.state.status, "it owes no restore and no compensation"));
  if (is_restoring(task))
    return refused(x.id, wrong_status(x.id, task.state.status, "it is being rolled back: wait for the result"));
  if (awaits_restore(*task.spec))
    admission_.release_scopes(task, out);
  owed->stage = owed_phase::given_up;
  owe(task, owed);
  tasks_.edit_spec(task).further.take(kept_for_workflow);
  task.drop_saved();
  task.state.snapshot_until.reset();
  kept_.forget(task);
  const auto message =
    "given up by " + (x.by.empty() ? "api" : x.by) + ": " + (x.reason.empty() ? "no reason given" : x.reason);
  auto result = report(task, rollback_status::failed, message, out);
  if (auto* other = tasks_.lookup(task.spec->further.get(compensated_by).value_or(task_id{})))
    if (!is_terminal(other->state.status))
      lifecycle_.cancel(*other, message, out);
  return result;
}

} // namespace overwatch
