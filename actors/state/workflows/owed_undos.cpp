#include "actors/state/workflows/owed_undos.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/scope_set.hpp"
#include "messages/compensation.hpp"
#include "messages/owed_database.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

using owed_phase = owed_undo::phase;

bool is_restoring(const task_entry& x) {
  return x.state.status == task_status::completed && x.state.rollback == rollback_status::running;
}

bool is_given_up(const task_entry& x) { return is_in_phase(*x.spec, owed_phase::given_up); }

owed_undo restore_of(const task_entry& x, owed_phase stage) {
  return {false, stage, x.spec->snapshot.files.empty() ? std::string{} : x.state.node};
}

} // namespace

owed_undos::owed_undos(partition_context& context, task_table& tasks, admission_control& admission,
                       workflow_table& workflows, task_lifecycle& lifecycle)
  : context_{context}, tasks_{tasks}, admission_{admission}, workflows_{workflows}, lifecycle_{lifecycle} {
  for (const auto& id : open_.ids())
    admission_.reserve_files(*tasks.peek(id)->spec);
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
    list(x);
}

void owed_undos::list(const task_entry& x) {
  admission_.reserve_files(*x.spec);
  open_.update(x);
}

void owed_undos::owe_compensation(task_entry& step) {
  const auto* task = tasks_.lookup(step.spec->further.get(compensated_by).value_or(task_id{}));
  if (!is_given_up(step))
    owe(step, owed_undo{true, owed_phase::open, task != nullptr ? task->spec->placement.node : std::string{}});
}

void owed_undos::compensation_moved(task_entry& step, applied_entry& out) {
  if (owed_undo_of(*step.spec))
    owe_compensation(step);
  admission_.end_reservation(*step.spec, out);
}

void owed_undos::overtake_owed_databases(const task_entry& later) {
  if (context_.format < type_rules_format || later.spec->snapshot.files.empty())
    return;
  const auto own = file_scopes_on(*later.spec, later.state.node);
  const auto overlaps = [&own](const std::string& x) {
    return std::ranges::any_of(own, [&x](const std::string& y) { return x.starts_with(y) || y.starts_with(x); });
  };
  for (const auto& id : open_.owing_databases())
    if (auto* x = tasks_.lookup(id); x != nullptr && !x->spec->further.get(database_overtaken_by) &&
                                     std::ranges::any_of(file_scopes_on(*x->spec, x->state.node), overlaps))
      tasks_.edit_spec(*x).further.set(database_overtaken_by, later.spec->id);
}

void owed_undos::task_ended(task_entry& x, applied_entry& out) {
  if (context_.format < owed_undo_format)
    return;
  if (x.spec->further.get(undo_owed) || x.spec->further.get(latest_undo))
    list(x);
  if (x.state.status == task_status::completed && x.state.fence.attempt > 0 && has_snapshot_scope(*x.spec)) {
    kept_.add_change(x);
    overtake_owed_databases(x);
    if (x.state.snapshot_until && workflows_.may_compensate(x.spec->workflow)) {
      tasks_.edit_spec(x).further.set(kept_for_workflow, true);
      const auto is_own = [&](const task_change& change) { return change.spec->id == x.spec->id; };
      if (const auto end = std::ranges::find_if(std::views::reverse(out.changes), is_own); end != out.changes.rend())
        end->spec = x.spec; // the scheduler tells the node how long to keep the snapshot
    }
  }
  const auto step_id = x.spec->further.get(compensates);
  auto* step = step_id ? tasks_.lookup(*step_id) : nullptr;
  if (step == nullptr || step->spec->further.get(compensated_by) != x.spec->id)
    return;
  if (x.state.status != task_status::completed) {
    owe_compensation(*step);
    admission_.end_reservation(*step->spec, out);
    return;
  }
  owe(*step, std::nullopt);
  admission_.end_reservation(*step->spec, out);
  follow_rollback(*step, out);
  kept_.remove_change(x); // it has only reverted its step
  kept_.remove_change(*step);
}

void owed_undos::task_removed(const task_entry& x) {
  if (x.state.snapshot_until)
    kept_.forget(x);
  open_.erase(x.spec->id);
}

task_entry& owed_undos::prepare_start(task_entry& x) {
  const auto* workflow = workflows_.lookup(x.spec->workflow);
  if (workflow != nullptr && workflow->may_restore_files &&
      (x.spec->task_type != "noop" || has_snapshot_scope(*x.spec)))
    tasks_.edit_spec(x).further.set(records_paths, true);
  return x;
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
  open_.update(task);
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
  if (x.is_automatic && task.state.rollback == rollback_status::done && superseding_tasks_of(*task.spec).empty())
    return refused(x.id, wrong_status(x.id, task.state.status, "it has already been rolled back"));
  if (x.is_automatic && is_completed && context_.format >= undo_paths_format && !task.spec->further.get(cause_of_undo))
    tasks_.edit_spec(task).further.set(cause_of_undo, workflows_.cause_of_undo_in(task.spec->workflow));
  if (!keeps_snapshot(task) && x.is_automatic && !is_given_up(task)) {
    end_refused(task, out);
    return report(task, rollback_status::failed, "the snapshot has expired", out);
  }
  if (!keeps_snapshot(task))
    return refused(x.id, {ec::conflict, "/id",
                          "no snapshot of task " + to_string(x.id) +
                            " is kept: submit a task with keep_snapshot to allow a rollback"});
  const auto& node = task.state.node;
  if (const auto* other = admission_.held_scopes().overlap(is_completed ? admission_.scopes_for(*task.spec, node)
                                                                        : file_scopes_on(*task.spec, node)))
    return refused(x.id, {ec::conflict, x.is_automatic ? std::string{busy_scope_field} : "/id",
                          "a running task has " + describe_scope(*other) +
                            " in its snapshot, which overlaps: try again when it has ended"});
  if (const auto later = later_key_changes(task); x.is_automatic && !later.empty()) {
    note_verdict(task, {undo_outcome::refused, refusal_to_erase(later)});
    end_refused(task, out);
    return report(task, rollback_status::failed, refusal_to_erase(later), out);
  }
  if (auto note = task.spec->further.get(latest_undo); note && x.is_automatic) // only `is_due` outlasts the verdict
    note_verdict(task, {});
  else if (note)
    tasks_.edit_spec(task).further.take(latest_undo);
  if (x.is_automatic != task.spec->further.get(restores_automatically).value_or(false))
    tasks_.edit_spec(task).further.set(restores_automatically, x.is_automatic);
  if (!is_completed)
    owe(task, restore_of(task, owed_phase::awaits_node));
  admission_.hold_scopes(task);
  return report(task, is_completed ? rollback_status::running : task.state.rollback, x.message, out);
}

// A repair that cannot be undone without harm is simply left as it is.
void owed_undos::end_refused(task_entry& task, applied_entry& out) {
  if (undo_cause_of(*task.spec, task.state) == undo_cause::repair) {
    owe(task, std::nullopt);
    tasks_.edit_spec(task).further.take(latest_undo);
  } else {
    owe(task, restore_of(task, owed_phase::open));
  }
  end_retry(task, out);
}

std::vector<task_id> owed_undos::later_key_changes(const task_entry& x) const {
  const auto later = x.spec->further.get(has_restored_keys) ? std::nullopt : x.spec->further.get(later_changes);
  return later.value_or(std::vector<task_id>{});
}

// Keys belong to no node, so they may be restored before the files.
void owed_undos::restore_keys_once(task_entry& x, applied_entry& out) {
  if (x.spec->snapshot.keys.empty() || x.spec->further.get(has_restored_keys))
    return;
  lifecycle_.restore_keys(x, out);
  if (context_.format >= undo_paths_format)
    tasks_.edit_spec(x).further.set(has_restored_keys, true);
}

void owed_undos::drop_snapshot(task_entry& x) {
  x.drop_saved();
  x.state.snapshot_until.reset();
}

command_result owed_undos::end_rollback(task_entry& task, rollback_status status, std::string message,
                                        applied_entry& out) {
  const auto note = task.spec->further.get(latest_undo);
  const auto later = later_key_changes(task);
  if (status == rollback_status::done && is_restoring(task) && !awaits_restore(*task.spec))
    restore_keys_once(task, out);
  admission_.release_scopes(task, out);
  if (status != rollback_status::done) {
    if (note && note->verdict.outcome == undo_outcome::refused) {
      end_refused(task, out);
    } else {
      tasks_.edit_spec(task).further.take(latest_undo);
      owe(task, restore_of(task, owed_phase::open));
    }
    return report(task, status, std::move(message), out);
  }
  owe(task, std::nullopt);
  if (task.spec->further.get(kept_for_workflow))
    tasks_.edit_spec(task).further.take(kept_for_workflow);
  if (!later.empty())
    message += "; this has erased " + describe_later_changes(later);
  if (task.state.status == task_status::completed)
    kept_.remove_change(task);
  else if (!unsettled_of(*task.spec).items.empty() || is_settling(*task.spec)) // the undos of its steps decide
    status = task.state.rollback;
  if (superseding_tasks_of(*task.spec).empty())
    drop_snapshot(task);
  if (!note || note->verdict.outcome != undo_outcome::superseded || !task.spec->snapshot.keys.empty())
    follow_rollback(task, out);
  end_retry(task, out);
  return report(task, status, std::move(message), out);
}

// -- time limits and operators -------------------------------------------------

command_result owed_undos::run(const overdue_undo_command& x, task_entry& task, applied_entry& out) {
  const auto& state = task.state;
  if (state.status == task_status::running) { // the `finish_command` follows
    owe(task, restore_of(task, owed_phase::awaits_node));
    if (context_.format >= undo_paths_format)
      tasks_.edit_spec(task).further.set(restores_automatically, true);
    return accepted(x.id, state.status);
  }
  if (state.status != task_status::completed || state.rollback == rollback_status::done || awaits_restore(*task.spec) ||
      (is_in_phase(*task.spec, owed_phase::awaits_return) && !is_restoring(task)))
    return refused(x.id, wrong_status(x.id, state.status, "no undo of it is due"));
  if (is_restoring(task)) {
    restore_keys_once(task, out);
    admission_.release_scopes(task, out);
    owe(task, restore_of(task, owed_phase::awaits_node));
    admission_.hold_scopes(task);
    return report(task, rollback_status::failed, x.message, out);
  }
  if (has_compensating_task(*task.spec))
    owe_compensation(task);
  else if (!owed_undo_of(*task.spec) && !is_given_up(task))
    owe(task, restore_of(task, owed_phase::awaits_turn));
  task.state.rollback_message = x.message;
  tasks_.touch(task);
  open_.update(task);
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
  tasks_.edit_spec(task).further.take(latest_undo);
  drop_snapshot(task);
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
