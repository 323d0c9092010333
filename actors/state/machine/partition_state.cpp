#include "actors/state/machine/partition_state.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/log/command_replies.hpp"
#include "actors/state/workflows/descendant_work.hpp"
#include "actors/state/workflows/owed_compensation.hpp"
#include "actors/state/documents/rollout_hold.hpp"
#include "actors/state/values/tenant_setting.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

/// Dispatches commands, and settles the ends of tasks.
namespace overwatch {

namespace {

template <class T, class... Ts>
constexpr bool is_one_of = (std::is_same_v<T, Ts> || ...);

} // namespace

// What the end of a task means for those that wait for it. An end may cause others: not by recursion, a chain of
// dependencies can be long.
void partition_state::settle_ended(applied_entry& out) {
  while (auto ended = lifecycle_.take_ended()) {
    auto [id, status] = *ended;
    if (auto* task = tasks_.lookup(id)) {
      retries_.settle_links(*task, out);
      undos_.task_ended(*task, out);
      const auto* replacement = workflows_.follow_replacement(*task);
      const auto& member = replacement != nullptr ? *replacement : *task;
      if (auto [workflow, cancels_others] = workflows_.member_ended(member, member.state.status); workflow != nullptr) {
        if (cancels_others)
          cancel_members(workflow->record, "task " + workflow->record.failed_task + " of its workflow failed", out);
        workflows_.finish_if_done(*workflow, out);
      }
      step_commands_.settle_steps(*task, out);
      lifecycle_.admit_successor(*task, out);
      if (context_.format >= replacement_format && !task->spec->unique_key.empty()) {
        const auto next = tasks_.continuation_of(*task);
        for (const auto& replaced : tasks_.replacements().take_deferred(*task->spec))
          settle_replaced(replaced, next ? *next : *task, out);
        if (next) {
          settle_replaced(id, *next, out);
          continue;
        }
      }
    }
    settle_watchers(dependencies_.take_first_slice(id, status), out);
  }
}

// -- commands ------------------------------------------------------------------

template <class Command>
command_result partition_state::run(const Command& x, applied_entry& out) {
  if constexpr (is_one_of<Command, submit_command>)
    return step_commands_.run(x, out);
  else if constexpr (is_one_of<Command, retry_workflow_command>)
    return retries_.run(x, out);
  else if constexpr (is_one_of<Command, compensated_command>)
    return workflows_.finish_compensation(x, out);
  else if (auto* task = tasks_.lookup(x.id); task == nullptr)
    return refused(x.id, no_such_task(x.id));
  else if constexpr (is_one_of<Command, start_command>)
    return lifecycle_.run(x, undos_.prepare_start(decide_descendant_work(*task, context_, tasks_, dependencies_)), out);
  else if constexpr (is_one_of<Command, finish_command>)
    return lifecycle_.run(x, *task, out);
  else if constexpr (is_one_of<Command, cancel_command>)
    return lifecycle_.cancel_for_client(*task, x.reason, out);
  else if constexpr (is_one_of<Command, write_steps_request, signal_request>)
    return step_commands_.run(x, *task, out);
  else if constexpr (is_one_of<Command, rollback_command, overdue_undo_command, give_up_undo_request,
                               defer_undo_command, undo_verdict_command>)
    return undos_.run(x, *task, out);
  else
    return run(x, *task, out);
}

type_health_reply partition_state::type_health(timestamp now, const std::optional<task_id>& owed_by) const {
  auto reply = lifecycle_.health().all();
  undos_.open().add_to(reply, now, owed_by);
  reply.overdue = overdue_attempts(now);
  reply.awaiting_approval = admission_.awaiting_approval();
  return reply;
}

void partition_state::skip(uint64_t index) {
  invariant(index == context_.totals.applied + 1, "log entries are applied one after the other");
  context_.totals.applied = index;
  context_.dirty = true;
}

applied_entry partition_state::apply(const command_batch& batch, uint64_t index) {
  skip(index);
  applied_entry out;
  out.partition = context_.partition;
  out.index = index;
  follow_clock(batch, out);
  out.time = context_.now();
  out.results.reserve(batch.commands.size());
  out.changes.reserve(batch.commands.size());
  for (const auto& x : batch.commands) {
    out.results.push_back(std::visit([&](const auto& alternative) { return run(alternative, out); }, x));
    settle_ended(out);
  }
  if (const auto ended = dependencies_.take_next_slice()) {
    settle_watchers(*ended, out);
    settle_ended(out);
  }
  admission_.settle(out);
  out.has_work_left = has_work_left();
  out.are_locks_closed = admission_.are_locks_closed();
  tasks_.evict_unchanged();
  auto& forsaken = out.forsaken_parents;
  auto is_wanted_again = [this](const auto& id) { return dependencies_.watches_remote(id); };
  forsaken.erase(std::remove_if(forsaken.begin(), forsaken.end(), is_wanted_again), forsaken.end());
  return out;
}

command_result partition_state::run(const violate_command& x, task_entry& task, applied_entry& out) {
  auto status = task.state.status;
  if (is_terminal(status) || status == task_status::running)
    return refused(x.id, wrong_status(x.id, status, "only a waiting task can fail without an attempt"));
  lifecycle_.fail(task, x.kind, x.message, out);
  return accepted(x.id, task.state.status);
}

command_result partition_state::run(const retry_command& x, applied_entry& out) {
  auto* task = tasks_.lookup(x.id);
  return task != nullptr && is_held(*task->spec) ? step_commands_.resumption().resume_held(*task, x, out)
                                                 : retries_.run(x, out);
}

command_result partition_state::run(const park_command& x, task_entry& task, applied_entry& out) {
  if (task.state.status != task_status::queued || !task.state.waits_for.empty())
    return refused(x.id, wrong_status(x.id, task.state.status, "only a queued task can be parked"));
  admission_.park_queued(task, {wait_cause::node, x.node}, out);
  return accepted(x.id, task.state.status);
}

command_result partition_state::run(const promote_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  auto before = state.status;
  const auto reason = wait_of(state);
  const auto may_be_blocked = (context_.format >= queue_format && !task.spec->required_gates.empty()) ||
                              (context_.format >= tenant_pause_format && !task.spec->fairness_key.empty());
  if (before == task_status::queued && !reason && may_be_blocked) {
    admission_.admit(task, out); // the scheduler has taken it out of its window, so it needs a change in any case
    tasks_.touch_and_report(change_kind::parked, task, before, out);
    return accepted(x.id, state.status);
  }
  auto waits = before == task_status::pending || before == task_status::retrying ||
               (before == task_status::queued && reason.parks());
  if (!waits)
    return refused(x.id, wrong_status(x.id, before, "only a waiting task can be queued"));
  if (reason.cause == wait_cause::held) // the timer of an earlier sleep
    return refused(x.id, wrong_status(x.id, before, "it is held until it is retried"));
  if (state.due && *state.due > context_.now()) { // it has another time now, which is watched anew
    report_change(change_kind::parked, task, before, out);
    return refused(x.id, wrong_status(x.id, before, "it is not due yet"));
  }
  if (reason.suspends()) {
    lifecycle_.update_suspension(task, out);
    return accepted(x.id, state.status);
  }
  if (reason.parks())
    return admission_.resume_parked(task, out)
             ? accepted(x.id, state.status)
             : refused(x.id, wrong_status(x.id, before, "it is still waiting for " + reason.text()));
  state.due.reset();
  tasks_.touch(task);
  if (state.parents_left == 0)
    admission_.admit_and_report(task, before, out);
  return accepted(x.id, state.status);
}

command_result partition_state::run(const remove_command& x, task_entry& task, applied_entry& out) {
  if (!is_terminal(task.state.status))
    return refused(x.id, wrong_status(x.id, task.state.status, "cancel it before you delete it"));
  if (task.state.rollback == rollback_status::running || is_settling(*task.spec))
    return refused(x.id, wrong_status(x.id, task.state.status, "it is being rolled back: delete it afterwards"));
  if (owed_undo_of(*task.spec))
    return refused(x.id, wrong_status(x.id, task.state.status,
                                      "it still owes a restore or a compensation: give that up first, with `overwatch "
                                      "rollback --give-up`"));
  if (auto fault = check_not_needed(task))
    return refused(x.id, std::move(fault));
  tasks_.count(task, -1);
  task.removed = true;
  outputs_.erase(x.id);
  steps_.erase(x.id);
  lifecycle_.forget_key(*task.spec);
  tasks_.touch(task);
  workflows_.member_removed(*task.spec);
  undos_.task_removed(task);
  report_change(change_kind::removed, task, task.state.status, out);
  return accepted(x.id, task.state.status);
}

command_result partition_state::run(const setting_command& x, applied_entry& out) {
  if (x.value.empty()) {
    settings_.erase(x.key);
    context_.unwritten.erase(key_space::state, keys::setting(context_.partition, x.key));
  } else {
    settings_[x.key] = x.value;
    context_.unwritten.put(key_space::state, keys::setting(context_.partition, x.key), x.value);
  }
  if (x.key == format_setting) {
    const auto before = std::exchange(context_.format, format_of(settings_));
    if (before < lock_order_format && context_.format >= lock_order_format)
      admission_.begin_lock_order(before);
    if (before < line_names_format && context_.format >= line_names_format)
      admission_.begin_line_rebuild();
    if (before < kept_parents_format)
      dependencies_.count_waiting_children();
    if (before < owed_undo_format && context_.format >= owed_undo_format)
      admission_.reload_scopes(out);
    if (before < kept_arrival_format && context_.format >= kept_arrival_format) // retries yield to urgent tasks
      admission_.wake_held_up_locks();
  }
  lifecycle_.constraints().set(x.key, x.value);
  if (const auto tenant = tenant_of_setting(x.key)) {
    admission_.set_tenant(*tenant, !x.value.empty(), out);
    if (!x.value.empty())
      admission_.wake_held_up_locks();
  }
  out.settings.emplace_back(x.key, x.value);
  return {};
}

// Also of an attempt that has ended or was given up: its output tells what happened.
command_result partition_state::run(const output_command& x, applied_entry&) {
  if (const auto* task = tasks_.lookup(x.id)) {
    const auto attempt = task->state.fence.attempt;
    outputs_.add(x, attempt, attempt > keys::logged_attempts && steps_.summary(x.id) != nullptr);
    context_.dirty_bytes += x.chunk.lines.size();
  }
  return {};
}

command_result partition_state::run(const change_limit_request& x, applied_entry&) {
  admission_.change_limit(x);
  return {};
}

command_result partition_state::run(const step_aside_command& x, applied_entry&) {
  admission_.step_aside(x);
  return {};
}

command_result partition_state::run(const continue_command&, applied_entry&) { return {}; }

command_result partition_state::run(const lead_command& x, applied_entry&) {
  context_.totals.epoch = std::max(context_.totals.epoch, x.epoch);
  return {};
}

// -- parents ------------------------------------------------------------------

failure partition_state::check_not_needed(const task_entry& x) {
  if (context_.format < kept_parents_format)
    return {};
  const auto& spec = *x.spec;
  auto refusal = [&](const std::string& why) -> failure {
    return {ec::conflict, "/id", "task " + to_string(spec.id) + ' ' + why};
  };
  if (const auto* workflow = workflows_.lookup(spec.workflow); workflow && !workflow->record.finished_at)
    return refusal("is part of the unfinished workflow " + to_string(spec.workflow) +
                   ": delete it after the workflow has ended, or cancel the workflow");
  if (is_owed_compensation(tasks_, spec))
    return refusal("is a compensation that is still owed: retry it, or give the undo up with `overwatch rollback " +
                   to_string(*spec.further.get(compensates)) + " --give-up`");
  if (dependencies_.is_needed(spec.id))
    return refusal("has a result that unfinished tasks depend on: delete it after they have ended, or cancel them");
  if (step_commands_.resumption().is_linked(spec.id))
    return refusal("is being resumed by a retry of its parent: delete it afterwards");
  if (is_held_by_rollout(documents_, spec.id))
    return refusal("has a result that its rollout has yet to record: try again in a moment");
  return {};
}

void partition_state::exclude_needed(std::vector<task_id>& ids) {
  if (ids.empty())
    return;
  const auto members = workflows_.unfinished_members();
  auto is_needed = [&](const auto& id) {
    return members.count(id) > 0 || dependencies_.is_needed(id) || step_commands_.outlives_retention(id);
  };
  ids.erase(std::remove_if(ids.begin(), ids.end(), is_needed), ids.end());
}

void partition_state::settle_watchers(const dependency_graph::slice& x, applied_entry& out) {
  const auto& [parent, status, watchers] = x;
  for (const auto& id : watchers)
    if (auto* child = dependencies_.child_waiting_for(parent, id))
      lifecycle_.settle_parent_of(*child, parent, status, out);
    else
      step_commands_.observe_end(id, parent, out);
}

// The watchers of a replaced task get the outcome of the task that continues it, once there is one.
void partition_state::settle_replaced(const task_id& replaced, const task_entry& next, applied_entry& out) {
  if (!is_terminal(next.state.status)) {
    if (dependencies_.has_watchers(replaced))
      tasks_.replacements().defer(replaced, *next.spec);
    return;
  }
  for (const auto& id : dependencies_.take_children(replaced))
    if (auto* child = dependencies_.child_waiting_for(replaced, id)) {
      dependencies_.replace_parent(*child, replaced, next.spec->id);
      lifecycle_.settle_parent_of(*child, next.spec->id, next.state.status, out);
    } else if (auto* watcher = tasks_.lookup(id)) {
      step_commands_.end_child(*watcher, replaced, next, out);
    }
}

command_result partition_state::run(const parents_ended_command& x, applied_entry& out) {
  for (const auto& parent : x.ended) {
    if (!context_.is_remote(parent.id) || !is_terminal(parent.status))
      continue;
    for (const auto& id : dependencies_.take_children(parent.id)) {
      auto* child = dependencies_.child_waiting_for(parent.id, id);
      step_commands_.observe_end(id, parent.id, out, &parent);
      if (!child || is_terminal(child->state.status))
        continue;
      lifecycle_.settle_parent_of(*child, parent.id, parent.status, out);
      if (!is_terminal(child->state.status))
        dependencies_.keep_result(id, parent);
    }
  }
  for (const auto& parent : x.missing)
    for (const auto& id : context_.is_remote(parent) ? dependencies_.take_children(parent) : std::vector<task_id>{})
      if (auto* child = dependencies_.child_waiting_for(parent, id))
        lifecycle_.fail(*child, violation::dependency, no_such_parent(parent), out);
      else
        step_commands_.observe_end(id, parent, out);
  return {};
}

} // namespace overwatch
