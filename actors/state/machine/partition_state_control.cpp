#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/key_value.hpp"

#include <algorithm>

/// Documents, the keys that snapshots put back, and what clients change at a task.
namespace overwatch {

// -- documents -----------------------------------------------------------------

command_result partition_state::run(const put_command& x, applied_entry& out) {
  const auto* before = documents_.find(x.kind, x.name);
  auto version = before ? before->version : 0;
  command_result result;
  result.version = version;
  auto refuse = [&](ec code, std::string field, std::string message) {
    result.error = {code, std::move(field), std::move(message)};
    return result;
  };
  if (x.expected && *x.expected != version)
    return refuse(
      ec::conflict, "/version",
      before
        ? describe(x.kind, x.name) + " has version " + std::to_string(version) + ", not " + std::to_string(*x.expected)
        : describe(x.kind, x.name) + " does not exist, so it has no version " + std::to_string(*x.expected));
  if (!x.value && !before)
    return refuse(ec::not_found, "/name", "there is no " + describe(x.kind, x.name));
  auto grows = x.value ? x.name.size() + x.value->size() : 0;
  if (x.kind == document_kind::key && documents_.key_bytes() + grows > key_limits::total_bytes)
    return refuse(ec::too_large, "/value",
                  "all KV keys and values together are limited to " + std::to_string(key_limits::total_bytes >> 20) +
                    " MiB: remove some first");
  result.version = ++context_.totals.last_version;
  auto value = x.value ? std::make_shared<const std::string>(*x.value) : nullptr;
  documents_.put(x.kind, x.name, value, result.version, context_.now(), out);
  if (x.kind == document_kind::gate)
    admission_.set_gate(x.name, value.get(), out);
  return result;
}

// -- changes by clients --------------------------------------------------------

command_result partition_state::run(const patch_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  auto before = state.status;
  if (is_terminal(before))
    return refused(x.id, wrong_status(x.id, before, "only an unfinished task can be changed"));
  if (x.scheduled_at && (state.fence.attempt > 0 || before == task_status::running))
    return refused(x.id, {ec::conflict, "/scheduled_at",
                          "task " + to_string(x.id) + " has already started, so its start time cannot be changed"});
  if (x.importance && static_cast<size_t>(*x.importance) >= priority_names.size()) // a log of 0.4.0 can hold one
    return refused(x.id, {ec::invalid, "/priority", "the priority is unknown"});
  auto spec = std::make_shared<task_spec>(*task.spec);
  if (x.importance)
    spec->importance = *x.importance;
  if (x.scheduled_at)
    spec->scheduled_at = *x.scheduled_at;
  if (x.deadline)
    spec->deadline = *x.deadline;
  if (x.tags)
    spec->tags = *x.tags;
  auto old = task.spec;
  auto old_order = state.order;
  auto old_rank = parked_rank(*old, state);
  tasks_.count(task, -1);
  task.spec = std::move(spec);
  admission_.change_rank(task, old->importance, old_rank);
  admission_.recheck(task);
  tasks_.count(task, 1);
  task.spec_stored = false;
  auto moved = old->importance != task.spec->importance;
  if (moved && state.order != 0)
    admission_.change_queue(task);
  auto waits_for_time_only = state.fence.attempt == 0 && state.parents_left == 0 && before != task_status::running;
  if (x.scheduled_at && waits_for_time_only) {
    const auto& time = task.spec->scheduled_at;
    if (time && *time > context_.now()) {
      admission_.leave_queue(task);
      tasks_.set_status(task, task_status::pending);
      state.due = time;
      admission_.forget_arrival(task);
      if (before == task_status::queued)
        admission_.wake_others(*task.spec, out);
    } else if (before == task_status::pending && state.waits_for.empty()) {
      admission_.admit(task, out);
    }
  } else if (x.scheduled_at && state.parents_left > 0) {
    state.due = task.spec->scheduled_at;
  }
  auto& change = tasks_.touch_and_report(change_kind::patched, task, before, out);
  change.old = std::move(old);
  change.old_order = old_order;
  return accepted(x.id, state.status);
}

command_result partition_state::run(const run_now_request& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  const auto before = state.status;
  const auto reason = wait_of(state);
  if (reason.cause == wait_cause::held)
    return refused(x.id, wrong_status(x.id, before, "it is held: retry it instead"));
  if (!is_delayed(state))
    return refused(x.id,
                   wrong_status(x.id, before,
                                reason ? "it is waiting for " + reason.text() + ", not for a start time or a backoff"
                                       : "only a task that waits for its start time or a backoff can be run now"));
  auto old = task.spec;
  if (old->scheduled_at > context_.now()) {
    auto spec = std::make_shared<task_spec>(*old);
    spec->scheduled_at = context_.now();
    task.spec = std::move(spec);
    task.spec_stored = false;
  }
  const auto old_order = state.order;
  state.due.reset();
  if (state.parents_left == 0)
    admission_.admit(task, out);
  auto& change = tasks_.touch_and_report(change_kind::patched, task, before, out);
  change.old = std::move(old);
  change.old_order = old_order;
  return accepted(x.id, state.status);
}

command_result partition_state::run(const approve_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  if (is_terminal(state.status))
    return refused(x.id, wrong_status(x.id, state.status, "only an unfinished task can be approved"));
  const auto& required = task.spec->required_gates;
  if (std::find(required.begin(), required.end(), x.consent.gate) == required.end())
    return refused(x.id,
                   {ec::invalid, "/gate", "task " + to_string(x.id) + " does not require gate " + x.consent.gate});
  if (state.approvals.size() >= task_limits::approvals)
    return refused(x.id, {ec::invalid, "/gate",
                          "the task has " + std::to_string(task_limits::approvals) + " approvals, which is the limit"});
  state.approvals.push_back(x.consent);
  state.approvals.back().time = context_.now();
  tasks_.touch_and_report(change_kind::approved, task, state.status, out);
  if (wait_of(state) == wait_reason{wait_cause::gate, x.consent.gate})
    admission_.admit_and_report(task, state.status, out);
  return accepted(x.id, state.status);
}

command_result partition_state::run(const series_command& x, applied_entry&) {
  series_.apply(x);
  return {};
}

command_result partition_state::run(const forget_command& x, applied_entry&) {
  switch (x.kind) {
  case keys::expiring_kind::unique_key:
    keys_.expire_holder(x.name);
    break;
  case keys::expiring_kind::cached_result:
    keys_.expire_result(x.name);
    break;
  case keys::expiring_kind::rate:
    admission_.expire_rate(x.name);
  }
  return {};
}

} // namespace overwatch
