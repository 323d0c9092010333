#include "actors/state/steps/step_commands.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "messages/hold_choices.hpp"
#include "messages/masked_step_output.hpp"
#include "messages/retry_obstacle.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// The undo of a `user_task` is a named command, which runs on a node.
failure check_undo_permission(const write_steps_request& x, const task_spec& spec, const step_write& step) {
  if (step.undo.empty() || !x.worker_role || !x.limits.task_types.empty() || spec.task_type != "user_task")
    return {};
  return {ec::invalid, "/undo",
          "the undo is a named command of the node: the worker's key must list the type user_task"};
}

bool is_replaceable(const step_record& x) {
  if (x.kind != step_kind::run)
    return x.kind == step_kind::continuation;
  return x.status == step_status::started || (x.status == step_status::failed && !x.is_final.value_or(false));
}

} // namespace

std::string step_commands::why_child_ended(const task_state& x) {
  if (x.status != task_status::cancelled)
    return x.error.message;
  return x.cancel_reason.empty() ? "cancelled" : "cancelled: " + x.cancel_reason;
}

command_result step_commands::run(const write_steps_request& x, task_entry& task, applied_entry& out) {
  const auto spec = task.spec;
  const auto undone = spec->further.get(rollback_of);
  const auto owner = undone.value_or(x.id);
  const auto no_access = check_step_writer(*spec, task.state, x.fence, x.limits);
  const auto is_exempt = [&](const step_write& step) {
    return !undone && outlasts_attempt(task, x.fence.attempt, step);
  };
  if (no_access && (no_access.code == ec::not_found || !std::ranges::all_of(x.steps, is_exempt)))
    return refused(x.id, no_access);
  auto result = accepted(x.id, task.state.status);
  size_t bytes = 0;
  for (size_t i = 0; i < x.steps.size(); ++i) {
    const auto& step = x.steps[i];
    auto fault = check_undo_permission(x, *spec, step);
    const auto has_record =
      step.kind != step_kind::hold && (step.kind != step_kind::rollback || step.operation == step_operation::begin);
    if (!fault && undone)
      fault = write_undo(owner, step);
    else if (!fault && step.kind == step_kind::rollback && !has_record)
      record_callback(task, x.fence.attempt, step.error, out);
    else if (!fault && step.kind == step_kind::hold)
      resumption_.request_hold(task, x.fence.attempt, step);
    else if (!fault)
      fault = no_access ? write_late(task, x.fence.attempt, step, out) : write_step(task, step, out);
    if (!fault && step.pins && !undone && !no_access && step.kind <= step_kind::child)
      lifecycle_.pins().request(task);
    if (!fault && has_record) {
      const auto& stored = *steps_.find(owner, step.kind == step_kind::undo ? step_kind::run : step.kind, step.name);
      bytes += result.steps.emplace_back(steps_.view(owner, stored)).result.size();
      if (bytes > step_limits::total_bytes)
        fault = {ec::too_large, "", "the results of the steps up to here are too large for one response: send fewer"};
    }
    if (!fault)
      continue;
    const auto awaits_force = fault.field.contains(retry_needs_choice_field);
    if (awaits_force)
      fault.message = resumption_.hold_for_choice(task, std::span{x.steps}.subspan(i),
                                                  x.steps.size() == step_limits::writes, std::move(fault.message));
    const auto subject = awaits_force && step.kind == step_kind::mark ? "" : "step \"" + step.name + "\": ";
    return refused(x.id, {fault.code, "/steps/" + std::to_string(i) + fault.field, subject + fault.message});
  }
  resumption_.drop_children(task, x.steps);
  return result;
}

failure step_commands::write_step(task_entry& task, const step_write& x, applied_entry& out) {
  const auto id = task.spec->id;
  if (const auto* all = steps_.summary(id);
      all != nullptr && all->signals > 0 && context_.format >= settlement_format && x.kind != step_kind::rollback)
    steps_.set_writing_attempt(id, task.state.fence.attempt);
  if (x.kind == step_kind::undo)
    return write_cleanup(id, x);
  if (x.kind == step_kind::value)
    return publish(task, x);
  const auto* known = steps_.find(id, x.kind, x.name);
  if (known == nullptr && (x.operation == step_operation::update || x.operation >= step_operation::unreached))
    return {ec::invalid, "/name", "there is no such step to update: write it first"};
  if (auto fault = check_locks(task, x, known))
    return fault;
  if (auto fault = resumption_.check_earlier_child(task, x, known, out))
    return fault;
  if (auto* child = x.operation == step_operation::cancel ? tasks_.lookup(known->record.child) : nullptr;
      child != nullptr && !is_terminal(child->state.status) && is_own_child(*task.spec, *child->spec))
    lifecycle_.cancel(*child, "its parent task " + to_string(id) + " cancelled it", out);
  if (x.operation == step_operation::unreached) {
    steps_.mark_unreached(id, known->record.number);
    report_step(task, unreached_steps, x.name);
    return {};
  }
  if (x.operation != step_operation::update && (known == nullptr || is_replaceable(known->record)))
    if (auto fault = store_step(task, x, known, out))
      return fault;
  const auto number = steps_.find(id, x.kind, x.name)->record.number;
  if (x.operation == step_operation::abandon)
    steps_.abandon(id, number);
  if (x.kind == step_kind::run && x.duration && context_.format >= replay_format)
    steps_.hold(id, number, *x.duration);
  if (auto fault = steps_.annotate(id, number, x))
    return fault;
  const auto waits = x.kind == step_kind::sleep || x.kind == step_kind::wait || (x.kind == step_kind::child && x.await);
  if (!waits || x.operation != step_operation::put)
    return {};
  const auto deliveries = steps_.deliveries();
  auto fault = steps_.await(id, task.state.fence.attempt, number, x.group);
  if (lifecycle_.forget_failures(task, deliveries))
    report_counts(task, out);
  return fault;
}

// A step that has started, and a task that starts over, must not fail for the number of steps.
failure step_commands::store_step(task_entry& task, const step_write& x, const stored_step* known, applied_entry& out) {
  const auto id = task.spec->id;
  const auto has_started = known != nullptr && known->record.status == step_status::started;
  if (x.kind == step_kind::continuation) {
    if (const auto* all = steps_.summary(id); all != nullptr && task.spec->further.get(may_owe))
      for (uint32_t number = 1; all->open_undos > 0 && number <= all->count; ++number)
        if (const auto& step = steps_.at(id, number).record; step.deferred && owes_undo(step))
          return {ec::invalid, "/kind", "the cleanup \"" + step.name + "\" has not run: run it before starting over"};
  } else if (x.kind != step_kind::rollback) {
    if (auto fault =
          has_started ? steps_.check_bytes(id, x.result.size()) : steps_.check_room(id, x.kind, x.result.size()))
      return fault;
  }
  if (x.deferred)
    mark_as_owing(task);
  else if (x.kind == step_kind::run)
    resumption_.note_step(task);
  if (x.kind != step_kind::child)
    steps_.write(id, task.state.fence.attempt, x);
  else if (auto fault = add_child(task, x, out))
    return fault;
  if (x.error.empty() && x.operation == step_operation::put && x.kind <= step_kind::child)
    forget_losses(task, out);
  return {};
}

void step_commands::mark_as_owing(task_entry& task) {
  if (context_.format >= settlement_format && !task.spec->further.get(may_owe))
    tasks_.edit_spec(task).further.set(may_owe, true);
}

void step_commands::report_step(task_entry& task, further_field<std::vector<std::string>> list,
                                const std::string& name) {
  auto names = task.spec->further.get(list).value_or(std::vector<std::string>{});
  if (names.size() >= step_limits::reported_names || std::ranges::find(names, name) != names.end())
    return;
  names.push_back(name);
  tasks_.edit_spec(task).further.set(list, names);
}

// A task that makes progress is not poison, however often its workers die.
void step_commands::forget_losses(task_entry& task, applied_entry& out) {
  if (std::exchange(task.state.lost_in_a_row, 0) != 0)
    report_counts(task, out);
}

// The scheduler decides on the end of the running attempt with its own copy of the counts.
void step_commands::report_counts(task_entry& task, applied_entry& out) {
  auto& change = tasks_.touch_and_report(change_kind::patched, task, task_status::running, out);
  change.old = task.spec;
  change.old_order = task.state.order;
}

command_result step_commands::run(const signal_request& sent, task_entry& addressed, applied_entry& out) {
  // Senders know only the id that their submit returned.
  auto& task = context_.format >= held_format ? resumption_.newest_run(addressed) : addressed;
  if (!permits_task(sent.limits, *addressed.spec) || !permits_task(sent.limits, *task.spec))
    return refused(sent.id, no_such_task(sent.id));
  auto x = sent;
  x.id = task.spec->id;
  const auto& status = task.state.status;
  if (steps_.has_signal(x))
    return accepted(x.id, status, true);
  if (is_terminal(status))
    return refused(x.id, wrong_status(x.id, status, "only an unfinished task accepts a new signal"));
  if (auto fault = steps_.check_room(x.id, step_kind::signal, x.data.size()))
    return refused(x.id, std::move(fault));
  steps_.add_signal(x);
  mark_as_owing(task);
  lifecycle_.update_suspension(task, out);
  return accepted(x.id, status);
}

caf::expected<step_page> step_commands::page(const steps_request& x) const {
  auto task = tasks_.peek(x.id);
  if (!task || !permits_task(x.limits, *task->spec))
    return make_error(no_such_task(x.id));
  if (auto fault = x.fence ? check_step_writer(*task->spec, task->state, *x.fence, x.limits) : failure{})
    return make_error(fault);
  const auto undone = task->spec->further.get(rollback_of);
  auto owner = undone ? tasks_.peek(*undone) : std::move(task);
  if (!owner)
    return make_error(ec::invalid, "the task that this one rolls back was deleted, and its steps with it", "/id");
  auto page = steps_.page(owner->spec->id, x.after);
  if (!x.fence)
    for (auto& step : page.steps)
      hide_exact_output(step.result);
  if (undone && x.after == 0)
    page.payload = *tasks_.payload_of(*owner);
  if (!is_terminal(owner->state.status) || page.steps.empty())
    return page;
  const auto all = steps_.peek_summary(owner->spec->id);
  for (auto& step : page.steps) {
    show_settlement(*owner, all, undone.has_value(), step);
    if (step.status == step_status::waiting && step.kind != step_kind::child) {
      step.status = step_status::cancelled;
      step.finished_at = owner->state.finished_at;
    }
  }
  return page;
}

failure step_commands::publish(const task_entry& task, const step_write& x) {
  return steps_.publish(task.spec->id, task.state.fence.attempt, x, task.spec->further.get(task_generation).has_value(),
                        [&] { return lifecycle_.is_entity(*task.spec); });
}

// -- children --------------------------------------------------------------------

command_result step_commands::run(const submit_command& x, applied_entry& out) {
  const auto& fields = x.task.spec->further;
  const auto* same_id = x.check_id ? tasks_.lookup(x.task.spec->id) : nullptr;
  if (auto fault = same_id == nullptr ? lifecycle_.check_gates(*x.task.spec) : failure{})
    return refused(x.task.spec->id, std::move(fault));
  if (context_.format >= settlement_format) {
    if (same_id != nullptr)
      if (auto fault = check_same_type(*x.task.spec, *same_id->spec))
        return refused(x.task.spec->id, std::move(fault));
    if (auto signal = fields.get(submit_signal))
      return submit_or_signal(x, std::move(*signal), out);
  }
  const auto earlier =
    context_.format >= replay_format && !fields.empty() ? fields.get(earlier_children) : std::nullopt;
  if (!earlier || tasks_.lookup(x.task.spec->id) != nullptr)
    return lifecycle_.add_task(x.task, same_id != nullptr, out);
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  spec->further.take(earlier_children);
  const auto keeps = context_.format >= child_keys_format ? spec->further.take(strict_parent) : std::nullopt;
  const auto restarts = context_.format >= hold_choices_format && spec->further.take(restarts_children);
  return resumption_.add_child({std::move(spec), x.task.payload},
                               {*earlier, keeps.has_value(), keeps == true, restarts}, out);
}

// The child of an earlier run may be resumed, or repaired by a retry of its own.
bool step_commands::is_own_child(const task_spec& parent, const task_spec& child) {
  const auto earlier = parent.further.get(resumed_from).value_or(earlier_runs{}).ids;
  const auto submitter = child.further.get(parent_task);
  if (!submitter)
    return !earlier.empty() && child.further.get(retry_of);
  return *submitter == parent.id || std::ranges::find(earlier, *submitter) != earlier.end();
}

// An ancestor that does not wait for its child yet may do so later, when nothing could refuse that.
failure step_commands::check_locks(const task_entry& parent, const step_write& x, const stored_step* known) {
  if (x.kind != step_kind::child || !x.await || context_.format < settlement_format ||
      (known != nullptr && known->record.status != step_status::waiting))
    return {};
  const auto* existing = known != nullptr ? tasks_.lookup(known->record.child) : nullptr;
  const auto& child = existing != nullptr ? existing->spec : x.task.spec;
  const auto needed = child ? locks_of(*child) : std::vector<std::string>{};
  for (const auto* holder = &parent; holder != nullptr && !needed.empty() && !is_terminal(holder->state.status);) {
    const auto& spec = *holder->spec;
    const auto kept = keeps_locks(spec) ? locks_of(spec) : std::vector<std::string>{};
    if (const auto both = std::find_first_of(needed.begin(), needed.end(), kept.begin(), kept.end());
        both != needed.end())
      return {
        ec::invalid, "/wait",
        "the child needs " + *both + ", which task " + to_string(spec.id) +
          " keeps until it ends, so both would wait forever: remove it from the child, or do not wait for the child"};
    const auto next = spec.further.get(parent_task);
    holder = next && !context_.is_remote(*next) ? tasks_.lookup(*next) : nullptr;
  }
  return {};
}

// A unique key can make an existing task the child. That one is awaited, but not cancelled with this parent.
failure step_commands::add_child(task_entry& parent, const step_write& x, applied_entry& out) {
  const auto id = parent.spec->id;
  auto child = x.submitted;
  if (child.is_nil()) {
    if (!x.task.spec)
      return {ec::invalid, "/task", "there is no child with this name yet: send its task"};
    if (auto fault = lifecycle_.check_gates(*x.task.spec))
      return {fault.code, "/task" + fault.field, fault.message};
    auto stored = resumption_.add_child(x.task, resumption_.history_of_child(*parent.spec, x), out);
    if (stored.error)
      return {stored.error.code, "/task" + stored.error.field, stored.error.message};
    child = stored.id;
  }
  if (child == id)
    return {ec::invalid, "/task/unique_key", "the child has the unique key of its parent: give it another one"};
  steps_.write(id, parent.state.fence.attempt, x, child);
  const auto* local = tasks_.lookup(child);
  if (local != nullptr ? is_terminal(local->state.status) : !context_.is_remote(child))
    observe_end(id, child, out);
  else if (local == nullptr || local->spec->further.get(parent_task) != id)
    dependencies_.watch(child, id, out);
  return {};
}

void step_commands::observe_end(const task_id& watcher, const task_id& ended, applied_entry& out,
                                const parent_result* remote) {
  auto* task = context_.format >= steps_format ? tasks_.lookup(watcher) : nullptr;
  if (task == nullptr)
    return;
  if (task->spec->further.get(parent_task) == ended) {
    if (remote != nullptr && remote->status != task_status::completed)
      cancel_child(*task, ended, out);
    return;
  }
  if (const auto* all = steps_.summary(watcher); all == nullptr || all->open_children == 0)
    return;
  if (const auto* local = remote == nullptr ? tasks_.lookup(ended) : nullptr) {
    const auto next = tasks_.continuation_of(*local);
    if (next && !is_terminal(next->state.status)) {
      dependencies_.watch(ended, watcher, out);
      tasks_.replacements().defer(ended, *next->spec);
    } else {
      end_child(*task, ended, next ? *next : *local, out);
    }
    return;
  }
  if (remote != nullptr)
    steps_.end_child(watcher, *remote, "see the error of task " + to_string(ended));
  else
    steps_.end_child(watcher, {{}, ended, task_status::failed, nullptr}, "task " + to_string(ended) + " was deleted");
  notice_child(*task, ended, out);
}

void step_commands::end_child(task_entry& watcher, const task_id& child, const task_entry& ended, applied_entry& out) {
  steps_.end_child(watcher.spec->id, {{}, child, ended.state.status, tasks_.result_of(ended)},
                   why_child_ended(ended.state), ended.spec->id);
  notice_child(watcher, child, out);
}

void step_commands::cancel_child(task_entry& child, const task_id& parent, applied_entry& out) {
  if (!is_terminal(child.state.status) && child.spec->further.get(parent_task) == parent)
    lifecycle_.cancel(child, "its parent task " + to_string(parent) + " did not complete", out);
}

void step_commands::cancel_children(const task_id& id, applied_entry& out) {
  for (const auto& child : steps_.open_children(id))
    if (auto* task = tasks_.lookup(child))
      cancel_child(*task, id, out);
}

void step_commands::settle_steps(task_entry& x, applied_entry& out) {
  if (context_.format < steps_format)
    return;
  const auto id = x.spec->id;
  if (x.state.status == task_status::completed && x.spec->further.get(parent_task))
    lifecycle_.pins().remember(x);
  if (context_.format >= settlement_format) // first, so that its parent sees whether it is settled
    begin_settlement(x, out);
  if (auto parent = x.spec->further.get(parent_task)) {
    if (context_.is_remote(*parent))
      dependencies_.stop_watching(*parent, id, out);
    else
      observe_end(*parent, id, out);
  }
  const auto pin = is_settling(*x.spec) ? std::nullopt : lifecycle_.pins().take(x);
  if (auto undone = x.spec->further.get(rollback_of)) {
    if (auto* owner = pin ? tasks_.lookup(*undone) : nullptr; owner != nullptr && is_settling(*owner->spec))
      lifecycle_.pins().pin(*owner, *pin); // its rollback may need another task after a child's
    end_undo(*undone, x, out);
    resumption_.release_retry_of(*undone, out);
  }
  if (context_.format < settlement_format)
    begin_settlement(x, out);
  if (!x.spec->further.empty()) { // a child, or a retry
    resumption_.release_retry_of(id, out);
    resumption_.drop_children(x, {});
  }
}

} // namespace overwatch
