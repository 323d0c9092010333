#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/scope_set.hpp"
#include "actors/state/workflows/owed_undos.hpp"
#include "messages/compensation.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

/// The undos that run later than their turn: when their node returns, or when later tasks have been rolled back. All of
/// this needs `undo_paths_format`.
namespace overwatch {

namespace {

std::vector<std::string> key_scopes_of(const task_spec& x) { return scopes_of({x.snapshot.keys, {}}); }

// The keys, and the paths on the task's node.
std::vector<std::string> restored_scopes_of(const task_entry& x) {
  auto result = file_scopes_on(*x.spec, x.state.node);
  for (auto& scope : key_scopes_of(*x.spec))
    result.push_back(std::move(scope));
  return result;
}

} // namespace

// -- absent nodes --------------------------------------------------------------

command_result owed_undos::run(const defer_undo_command& x, task_entry& task, applied_entry& out) {
  using phase = owed_undo::phase;
  const auto& state = task.state;
  const auto is_compensation = has_compensating_task(*task.spec);
  if (state.status != task_status::completed || state.rollback != rollback_status::none ||
      is_in_phase(*task.spec, phase::given_up) || (!x.is_owed && (is_compensation || owed_undo_of(*task.spec))))
    return refused(x.id, wrong_status(x.id, state.status, "no undo of it is due"));
  if (!x.is_owed) {
    owe(task, owed_undo{false, phase::reserved, x.node});
    return accepted(x.id, state.status);
  }
  if (!is_compensation && later_key_changes(task).empty()) {
    if (admission_.held_scopes().overlap(key_scopes_of(*task.spec)) != nullptr)
      return refused(x.id,
                     {ec::conflict, std::string{busy_scope_field}, "a running task has its keys in its snapshot"});
    restore_keys_once(task, out);
  }
  if (!task.spec->further.get(cause_of_undo))
    tasks_.edit_spec(task).further.set(cause_of_undo, workflows_.cause_of_undo_in(task.spec->workflow));
  task.state.rollback_message = x.message;
  owe(task, owed_undo{is_compensation, phase::awaits_return, x.node});
  if (task.spec->further.get(compensated_by)) // the end of that task decides the status
    return accepted(x.id, state.status);
  return report(task, rollback_status::failed, x.message, out);
}

// -- later tasks ---------------------------------------------------------------

command_result owed_undos::run(const undo_verdict_command& x, task_entry& task, applied_entry& out) {
  const auto& state = task.state;
  const auto is_release = x.verdict.outcome == undo_outcome::superseded && x.verdict.later_tasks.empty();
  if (is_release && !superseding_tasks_of(*task.spec).empty())
    end_waiting(task, out);
  else if (!is_release && (state.rollback == rollback_status::running || awaits_restore(*task.spec)))
    note_verdict(task, x.verdict);
  else
    return refused(x.id, wrong_status(x.id, state.status, "it is not being rolled back"));
  return accepted(x.id, state.status);
}

void owed_undos::note_verdict(task_entry& x, undo_verdict verdict) {
  if (context_.format < undo_paths_format)
    return;
  const auto earlier = x.spec->further.get(latest_undo);
  tasks_.edit_spec(x).further.set(latest_undo, {std::move(verdict), context_.now(), earlier && earlier->is_due});
  open_.update(x);
}

// Whatever its result, a retry makes the next older restore due.
void owed_undos::end_retry(task_entry& x, applied_entry& out) {
  auto note = x.spec->further.get(latest_undo);
  if (!note)
    return;
  if (std::exchange(note->is_due, false))
    retry_earlier(x, out);
  if (note->verdict.outcome == undo_outcome::restored)
    tasks_.edit_spec(x).further.take(latest_undo);
  else
    tasks_.edit_spec(x).further.set(latest_undo, *note);
}

// The keys in a later snapshot would bring this task's changes back, so that restore is left to an operator. For files,
// the node knows that.
void owed_undos::follow_rollback(const task_entry& x, applied_entry& out) {
  if (context_.format < undo_paths_format || !has_snapshot_scope(*x.spec))
    return;
  retry_earlier(x, out);
  const scope_set keys{key_scopes_of(*x.spec)};
  for (const auto& id : keys.empty() ? std::vector<task_id>{} : open_.refused())
    if (auto& other = *tasks_.lookup(id); other.state.started_at > x.state.started_at &&
                                          !other.spec->further.get(has_restored_keys) &&
                                          keys.overlap(key_scopes_of(*other.spec)) != nullptr)
      end_waiting(other, out);
}

// Of restores that overlap each other, only the newest becomes due.
void owed_undos::retry_earlier(const task_entry& x, applied_entry& out) {
  const scope_set reverted{restored_scopes_of(x)};
  std::multimap<std::optional<timestamp>, task_entry*, std::greater<>> newest_first;
  for (const auto& id : open_.refused())
    if (auto* other = tasks_.lookup(id);
        other->state.started_at < x.state.started_at && reverted.overlap(restored_scopes_of(*other)) != nullptr)
      newest_first.emplace(other->state.started_at, other);
  scope_set taken;
  for (const auto& [started_at, other] : newest_first) {
    const auto scopes = restored_scopes_of(*other);
    if (taken.overlap(scopes) != nullptr)
      continue;
    taken.hold(scopes);
    if (auto note = other->spec->further.get(latest_undo); note && !std::exchange(note->is_due, true)) {
      tasks_.edit_spec(*other).further.set(latest_undo, *note);
      open_.update(*other);
      out.due_restores.push_back(other->spec->id);
    }
  }
}

// The restore is not tried again. A refused one stays owed, and a superseded one gives up its snapshot.
void owed_undos::end_waiting(task_entry& x, applied_entry& out) {
  auto note = tasks_.edit_spec(x).further.take(latest_undo);
  if (note && note->verdict.outcome == undo_outcome::superseded) {
    tasks_.edit_spec(x).further.set(latest_undo, {{undo_outcome::superseded, note->verdict.reason}, note->time});
    drop_snapshot(x);
    out.unneeded_snapshots.push_back({*x.spec, x.state, {}, {}});
  }
  open_.update(x);
}

} // namespace overwatch
