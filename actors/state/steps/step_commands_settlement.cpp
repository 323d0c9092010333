#include "actors/state/values/format.hpp"
#include "actors/state/steps/step_commands.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

/// What a finished task owes, and in which order it is settled. Rollback tasks run its hook, undos and cleanups. A
/// child that is undone with it divides them: the newer ones run before the child's own, and the older ones after.
namespace overwatch {

namespace {

void append_quoted_name(std::string& names, const std::string& name) {
  names += (names.empty() ? "\"" : ", \"") + name + '"';
}

std::string finished_rollback_message(const task_spec& x) {
  std::string skipped;
  for (const auto& name : x.further.get(skipped_undos).value_or(std::vector<std::string>{}))
    append_quoted_name(skipped, name);
  if (!skipped.empty())
    return "the rollback skipped the undo of " + skipped + ": check that these steps had no effect";
  std::string children;
  for (const auto& item : unsettled_of(x).items)
    if (item.kind == owed_kind::child)
      append_quoted_name(children, item.name);
  if (!children.empty())
    return "the task's own steps were undone, but not those of its children " + children;
  return "all steps with an undo were undone";
}

bool has_reported_hook(const task_entry& x, const step_summary& all) {
  return all.callback_attempt != 0 && all.callback_attempt == x.state.fence.attempt;
}

bool is_undone_with_parent(const step_record& x) {
  return x.kind == step_kind::child && !x.undo.empty() && !x.undone_at;
}

} // namespace

// -- what is owed ------------------------------------------------------------------

bool step_commands::rolls_back(const task_entry& x, const step_summary& all) {
  return x.state.status != task_status::completed || all.settlement.undone_with_parent;
}

// Whether a rollback task may run the step's undo now.
bool step_commands::is_due(const task_entry& x, const step_summary& all, const step_record& step) {
  return step.kind == step_kind::run && owes_undo(step) && (step.deferred || rolls_back(x, all)) &&
         step.number > all.settlement.floor;
}

bool step_commands::owes_hook(const task_entry& x) {
  const auto& id = x.spec->id;
  return context_.format >= settlement_format && x.state.status != task_status::completed &&
         !has_reported_hook(x, *steps_.summary(id)) &&
         steps_.find(id, step_kind::rollback, std::string{name_of(step_kind::rollback)}) != nullptr;
}

bool step_commands::has_due_work(const task_entry& x) {
  const auto& id = x.spec->id;
  const auto& all = *steps_.summary(id);
  for (auto number = all.settlement.floor + 1; all.open_undos > 0 && number <= all.count; ++number)
    if (is_due(x, all, steps_.at(id, number).record))
      return true;
  return owes_hook(x);
}

// The newest attempt that is known to have got past its stored waits. A handler may fail at once on what a signal said,
// and released workers write nothing in between. For a task with a successor, losing a signal is the greater harm.
uint32_t step_commands::last_full_replay(const task_entry& x) {
  const auto& state = x.state;
  const auto has_failed_itself = state.status == task_status::failed && state.error.kind == violation::exception;
  if (state.status == task_status::completed || (has_failed_itself && steps_.successor_payload(x.spec->id) == nullptr))
    return state.fence.attempt;
  return steps_.summary(x.spec->id)->writing_attempt;
}

// Everything that a finished task still owes, whether or not something is working on it.
std::vector<owed_item> step_commands::owed_by(const task_entry& x) {
  const auto& id = x.spec->id;
  const auto& all = *steps_.summary(id);
  std::vector<owed_item> result;
  if (all.retried)
    return result;
  std::array<size_t, owed_kind_names.size()> listed{};
  const auto add = [&](owed_item item) {
    if (listed.at(static_cast<size_t>(item.kind))++ < step_limits::reported_names)
      result.push_back(std::move(item));
  };
  const auto hook_failed =
    x.state.status != task_status::completed && has_reported_hook(x, all) && !all.callback_error.empty();
  if (hook_failed || owes_hook(x))
    add({owed_kind::hook, std::string{name_of(step_kind::rollback)}});
  const auto undoes = rolls_back(x, all);
  for (auto number = undoes || all.open_undos > 0 ? all.count : 0; number > 0; --number) {
    const auto& step = steps_.at(id, number);
    const auto& record = step.record;
    if (record.kind == step_kind::run && owes_undo(record) && (undoes || record.deferred))
      add({record.deferred ? owed_kind::defer : owed_kind::undo, record.name});
    if (record.kind != step_kind::child || !undoes)
      continue;
    // The steps of a child in another partition are unknown here, so a rollback cannot rule them out.
    const auto may_stand = record.status == step_status::completed && x.state.rollback != rollback_status::none &&
                           context_.is_remote(record.child);
    if (step.stands || may_stand || is_undone_with_parent(record))
      add({owed_kind::child, record.name, 1, record.child});
  }
  std::map<std::string, uint32_t> signals;
  for (const auto number : steps_.untaken_signals(id, last_full_replay(x)))
    ++signals[steps_.at(id, number).record.name];
  for (const auto& [name, count] : signals)
    add({owed_kind::signal, name, count});
  return result;
}

// Listing reads all steps, so a large task is listed only when its settlement begins and ends.
void step_commands::list_owed(task_entry& x, bool settling) {
  if (context_.format < settlement_format)
    return;
  auto before = unsettled_of(*x.spec);
  if (settling && !before.items.empty() && steps_.summary(x.spec->id)->count > step_limits::page_steps)
    return;
  unsettled_work after{owed_by(x), settling};
  if (encode(after) == encode(before))
    return;
  if (after.items.empty() && !settling)
    tasks_.edit_spec(x).further.take(unsettled);
  else
    tasks_.edit_spec(x).further.set(unsettled, after);
  if (!after.items.empty() && !settling)
    lifecycle_.health().add_unsettled(x.spec->task_type, x.spec->id);
}

// A rollback task runs every undo that it sees, so it sees only those that are due.
void step_commands::show_settlement(const task_entry& x, const step_summary& all, bool to_rollback_task,
                                    step_record& step) {
  if (to_rollback_task && (step.kind == step_kind::child || (owes_undo(step) && !is_due(x, all, step))))
    step.undo.clear();
  if (step.kind != step_kind::rollback)
    return;
  if (x.state.status == task_status::completed) {
    step.status = step_status::cancelled;
  } else if (has_reported_hook(x, all)) {
    step.status = all.callback_error.empty() ? step_status::completed : step_status::failed;
    step.error = all.callback_error;
  } else if (to_rollback_task) {
    step.result = '"' + std::string{name_of(x.state.status)} + '"';
    step.error = why_child_ended(x.state);
  }
}

// -- settling it -------------------------------------------------------------------

// A task that has waited may have got a signal before `settlement_format`.
void step_commands::begin_settlement(task_entry& x, applied_entry& out) {
  const auto id = x.spec->id;
  const auto settles = context_.format >= settlement_format;
  const auto completed = x.state.status == task_status::completed;
  if (completed && (!settles || (x.state.fence.attempt <= 1 && !x.spec->further.get(may_owe))))
    return;
  const auto* all = steps_.summary(id);
  if (all == nullptr)
    return;
  if (!completed)
    cancel_children(id, out);
  if (settles) {
    start_successor(x, out);
    // A wait for the reply to its last message must stay with this task, also if no successor has got later ones.
    if (x.state.status == task_status::failed && context_.format >= step_keys_format &&
        steps_.successor_payload(id) != nullptr)
      steps_.keep_failed_signal(id);
    if (!completed)
      steps_.edit_settlement(id).floor = all->count;
  }
  settle(id, out);
}

// Parents and children take turns, and they can be nested too deeply for recursion.
void step_commands::settle(const task_id& id, applied_entry& out) {
  to_settle_.push_back(id);
  if (to_settle_.size() > 1)
    return;
  for (; !to_settle_.empty(); to_settle_.pop_front())
    if (auto* task = tasks_.lookup(to_settle_.front()))
      advance_settlement(*task, out);
}

// No rollback task of the task is unfinished.
void step_commands::advance_settlement(task_entry& x, applied_entry& out) {
  const auto id = x.spec->id;
  const auto& all = *steps_.summary(id);
  if (context_.format >= settlement_format)
    steps_.edit_settlement(id).awaited_child = {};
  auto is_any_due = all.settlement.floor > 0 && (all.settlement.failed ? has_due_work(x) : owes_hook(x));
  while (all.settlement.floor > 0) {
    const auto number = all.settlement.floor;
    const auto step = steps_.at(id, number).record;
    if (is_undone_with_parent(step)) {
      if (is_any_due)
        break;
      if (const auto state = undo_child(x, number, out); state != child_undo::settled) {
        steps_.edit_settlement(id).awaited_child = step.child;
        const auto child = "child \"" + step.name + "\", task " + to_string(step.child);
        if (state == child_undo::failed) {
          end_settlement(x, rollback_status::failed,
                         "the rollback of " + child + ", failed; it continues when that one has ended", out);
        } else {
          lifecycle_.set_undo_status(id, rollback_status::running, "it undoes " + child, out);
          list_owed(x, true);
        }
        return;
      }
    }
    --steps_.edit_settlement(id).floor;
    is_any_due = is_any_due || is_due(x, all, step);
  }
  if (is_any_due || has_due_work(x)) {
    start_rollback(x, out);
    list_owed(x, true);
    return;
  }
  const auto has_begun = is_settling(*x.spec) || all.settlement.failed ||
                         (x.state.status != task_status::completed && x.state.rollback == rollback_status::running);
  list_owed(x, false);
  if (has_begun)
    end_settlement(x, rollback_status::done, finished_rollback_message(*x.spec), out);
}

step_commands::child_undo step_commands::undo_child(const task_entry& parent, uint32_t number, applied_entry& out) {
  const auto id = parent.spec->id;
  const auto step = steps_.at(id, number);
  const auto child_id = step.record.child;
  const auto has_ended = step.record.status != step_status::waiting;
  const auto is_remote = context_.is_remote(child_id) && tasks_.lookup(child_id) == nullptr;
  auto* child = is_remote ? nullptr : tasks_.lookup(child_id);
  const auto* all = child != nullptr ? steps_.summary(child_id) : nullptr;
  if (child == nullptr || !is_own_child(*parent.spec, *child->spec) || (all != nullptr && all->retried)) {
    const auto may_complete = !has_ended || step.record.status == step_status::completed;
    steps_.settle_child(id, number, false,
                        step.stands || (is_remote && may_complete) || (all != nullptr && all->retried));
    return child_undo::settled;
  }
  if (!has_ended) {
    lifecycle_.cancel(*child, "its parent task " + to_string(id) + " did not complete", out);
    return child_undo::pending;
  }
  if (all == nullptr) {
    steps_.settle_child(id, number, false, step.stands);
    return child_undo::settled;
  }
  auto& state = steps_.edit_settlement(child_id);
  state.parent = id;
  state.parent_step = number;
  if (is_settling(*child->spec))
    return child_undo::pending;
  if (!rolls_back(*child, *all)) {
    state.undone_with_parent = true;
    state.floor = all->count;
    lifecycle_.pins().restore(*child, *parent.spec);
    cancel_children(child_id, out);
    lifecycle_.set_undo_status(child_id, rollback_status::running, {}, out);
    settle(child_id, out);
    return child_undo::pending;
  }
  if (state.failed)
    return child_undo::failed;
  const auto undone = state.undone_with_parent;
  steps_.settle_child(id, number, undone, (step.stands && !undone) || steps_.leaves_undos(child_id));
  return child_undo::settled;
}

void step_commands::end_settlement(task_entry& x, rollback_status status, std::string message, applied_entry& out) {
  const auto id = x.spec->id;
  if (context_.format < settlement_format) {
    lifecycle_.set_undo_status(id, status, std::move(message), out);
    return;
  }
  auto& state = steps_.edit_settlement(id);
  state.failed = status == rollback_status::failed;
  lifecycle_.pins().take(x);
  list_owed(x, false);
  lifecycle_.set_undo_status(id, status, std::move(message), out);
  resumption_.release_retry_of(id, out);
  lifecycle_.admit_successor(x, out);
  list_late_child(x);
  if (auto* parent = state.parent.is_nil() ? nullptr : tasks_.lookup(state.parent);
      parent != nullptr && is_terminal(parent->state.status))
    notice_child(*parent, id, out);
}

// A child has ended, or its settlement has.
void step_commands::notice_child(task_entry& parent, const task_id& child, applied_entry& out) {
  const auto id = parent.spec->id;
  const auto* all =
    is_terminal(parent.state.status) && context_.format >= settlement_format ? steps_.summary(id) : nullptr;
  if (all == nullptr) {
    lifecycle_.update_suspension(parent, out);
  } else if (all->settlement.awaited_child == child && !all->retried) {
    steps_.edit_settlement(id).awaited_child = {};
    settle(id, out);
  } else {
    list_late_child(parent);
  }
}

// A child can complete after its parent has ended, and after the ancestors of that one have.
void step_commands::list_late_child(task_entry& parent) {
  for (auto* task = &parent; task != nullptr && is_terminal(task->state.status) && !is_settling(*task->spec);) {
    const auto id = task->spec->id;
    const auto& all = *steps_.summary(id);
    if (rolls_back(*task, all) && all.settlement.has_standing_children &&
        (all.open_children == 0 || all.count <= step_limits::page_steps))
      list_owed(*task, false);
    const auto next = steps_.pass_standing_up(id);
    task = next ? tasks_.lookup(*next) : nullptr;
  }
}

// A standing child may yet be undone or reused, as long as an ancestor has not completed.
bool step_commands::is_kept_for_parent(task_id id) {
  for (;;) {
    const auto* all = steps_.summary(id);
    const auto parent =
      all != nullptr && !all->settlement.parent.is_nil() ? tasks_.peek(all->settlement.parent) : std::nullopt;
    const auto* siblings = parent ? steps_.summary(parent->spec->id) : nullptr;
    if (siblings == nullptr || all->settlement.parent_step > siblings->count)
      return false;
    const auto& step = steps_.at(parent->spec->id, all->settlement.parent_step); // the parent may have started over
    if (step.record.child != id || (!step.stands && !is_undone_with_parent(step.record)))
      return false;
    if (rolls_back(*parent, *siblings))
      return true;
    if (!parent->spec->further.get(parent_task) && !parent->spec->further.get(retry_of))
      return false;
    id = parent->spec->id;
  }
}

} // namespace overwatch
