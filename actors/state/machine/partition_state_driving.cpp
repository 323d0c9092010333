#include "actors/state/log/command_replies.hpp"
#include "actors/state/documents/edge_run.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "messages/exclusive_names.hpp"

#include <algorithm>

/// Tasks that clients drive from outside. What an attempt of a worker must wait for, theirs must, too, but for time:
/// who drives a task knows when. Also tasks of other systems, and those that edge nodes started themselves.
namespace overwatch {

namespace {

failure of_another(const task_id& id, const std::string& why) {
  return {ec::conflict, "/status", "task " + to_string(id) + " is running; " + why};
}

} // namespace

failure partition_state::begin_driven(task_entry& x, const std::string& driver, applied_entry& out) {
  auto& state = x.state;
  const auto& id = x.spec->id;
  if (!x.spec->snapshot.files.empty())
    return {ec::conflict, "/id",
            "task " + to_string(id) +
              " has files in its snapshot, which are captured only for tasks that run on a worker"};
  if (is_held(*x.spec))
    return wrong_status(id, state.status, "it is held: retry it first");
  if (state.parents_left > 0)
    return wrong_status(id, state.status, "it is waiting for its dependencies");
  if (const auto* gate = admission_.closed_gate(x); gate && x.spec->on_closed_gate == gate_policy::fail) {
    auto closed = "gate " + *gate + " is closed";
    lifecycle_.fail(x, violation::gate, closed, out);
    return wrong_status(id, state.status, closed);
  }
  if (state.status == task_status::retrying && x.spec->further.get(resumes_locks)) // or its own names would block it
    admission_.admit_and_report(x, state.status, out);
  if (const auto reason = admission_.blocked_by(x))
    return wrong_status(id, state.status, "it is waiting for " + reason.text());
  admission_.set_waits(x, {});
  state.due.reset();
  if (!state.queued_at)
    state.queued_at = context_.now();
  return lifecycle_.begin_attempt(x, {}, driver, out);
}

// What it holds stays held. Under the new token nothing counts that its node still says.
failure partition_state::take_over(task_entry& x, const drive_command& how, applied_entry& out) {
  auto& state = x.state;
  const auto& id = x.spec->id;
  if (how.step != drive_step::start || how.fence != state.fence)
    return of_another(id, "worker " + state.worker + " on node " + state.node + " is executing it");
  if (state.cancel_requested)
    return of_another(id, "it was cancelled");
  if (!x.spec->snapshot.files.empty())
    return of_another(id, "its files were captured on node " + state.node + ", which must restore them");
  lifecycle_.remember_attempt(x, task_status::running, {}, 0);
  state.fence = {context_.totals.epoch, state.fence.attempt + 1};
  state.node.clear();
  state.worker = how.driver;
  tasks_.touch_and_report(change_kind::started, x, task_status::running, out);
  return {};
}

command_result partition_state::run(const drive_command& x, applied_entry& out) {
  auto result = drive(x, out);
  result.epoch = context_.totals.epoch;
  return result;
}

command_result partition_state::drive(const drive_command& x, applied_entry& out) {
  auto* task = tasks_.lookup(x.id);
  if (!task)
    return refused(x.id, no_such_task(x.id));
  auto& state = task->state;
  if (is_terminal(state.status))
    return refused(x.id, wrong_status(x.id, state.status, "a finished task cannot be changed"));
  if (x.fence != fencing_token{} && x.fence != state.fence)
    return refused(x.id, wrong_status(x.id, state.status, "the token does not belong to its latest attempt"));
  if (state.status != task_status::running) {
    if (x.step == drive_step::progress || x.step == drive_step::lose)
      return refused(x.id, wrong_status(x.id, state.status, "start it before you report progress"));
    if (auto fault = begin_driven(*task, x.driver, out))
      return refused(x.id, std::move(fault));
  } else if (!is_driven(state)) {
    if (auto fault = take_over(*task, x, out))
      return refused(x.id, std::move(fault));
  } else if (state.worker != x.driver) {
    return refused(x.id,
                   of_another(x.id, "it is driven by " + (state.worker.empty() ? "another client" : state.worker)));
  } else if (x.step == drive_step::start) {
    return accepted(x.id, state.status, true);
  }
  auto ends_badly = x.step == drive_step::fail || x.step == drive_step::lose;
  state.percent = std::clamp(x.percent.value_or(state.percent), 0.0, 100.0);
  if (!ends_badly && !x.message.empty())
    state.message = x.message;
  if (x.step == drive_step::start || x.step == drive_step::progress) {
    tasks_.touch(*task);
    return accepted(x.id, state.status);
  }
  finish_command how;
  how.id = x.id;
  how.fence = state.fence;
  how.result = x.result;
  how.started_at = state.started_at;
  how.execution = clock().age(*state.started_at, context_.now());
  if (ends_badly) {
    how.kind = x.step == drive_step::fail ? violation::exception : violation::lost;
    how.message = x.message;
  }
  if (x.step == drive_step::lose)
    how.retry_at = context_.now();
  return lifecycle_.run(how, *task, out);
}

// -- imports -------------------------------------------------------------------

// A finished imported task is in the task counts. Only an edge node's run also changes the totals and emits an event.
command_result partition_state::run(const import_command& x, applied_entry& out) {
  const auto& id = x.task.spec->id;
  auto bring_log = [&](task_entry& task) {
    if (context_.format >= output_format)
      outputs_.add(id, x.log);
    else
      task.log = x.log;
    context_.dirty_bytes += size_of_log(x.log);
  };
  if (const auto* found = tasks_.lookup(id))
    return accepted(id, found->state.status, true);
  if (!is_terminal(x.state.status)) {
    auto result = lifecycle_.add_task(x.task, false, out);
    if (!result.error && !result.existing)
      bring_log(*tasks_.lookup(id));
    return result;
  }
  auto& task = tasks_.add(x.task);
  task.state = x.state;
  task.result = x.result;
  tasks_.count(task, 1);
  tasks_.touch(task);
  context_.dirty_bytes += x.result ? x.result->size() : 0;
  bring_log(task);
  if (context_.format >= edge_format && is_edge_run(*task.spec, task.state))
    announce_edge_run(task, out);
  return accepted(id, task.state.status);
}

// It counts like a task that ran here, but only its end is announced.
void partition_state::announce_edge_run(task_entry& x, applied_entry& out) {
  const auto& state = x.state;
  const auto attempts = state.fence.attempt;
  if (auto history = tasks_.edit_spec(x).further.take(past_attempts)) {
    for (const auto& past : history->attempts)
      if (past && past->attempt < attempts && past->error.kind != violation::none)
        context_.totals.count_violation(past->error.kind);
    if (!history->attempts.empty())
      x.history = std::make_shared<const task_history>(std::move(*history));
  }
  if (state.error.kind != violation::none)
    context_.totals.count_violation(state.error.kind);
  ++context_.totals.submitted;
  context_.totals.attempts += attempts;
  context_.totals.retries += std::max(attempts, 1U) - 1;
  context_.totals.count_end(state);
  report_change(change_kind::ended, x, attempts > 0 ? task_status::running : task_status::pending, out);
}

} // namespace overwatch
