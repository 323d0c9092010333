#include "actors/state/lifecycle/task_lifecycle.hpp"

#include "actors/state/documents/alert_document.hpp"
#include "actors/state/lifecycle/displaced_keys.hpp"
#include "actors/state/log/command_replies.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/edge_incarnation.hpp"
#include "actors/state/documents/rollout_hold.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "actors/state/values/unwanted_run.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/alert.hpp"
#include "messages/codec.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/hold_choices.hpp"
#include "messages/key_value.hpp"
#include "messages/task_history.hpp"
#include "messages/task_waits.hpp"
#include "messages/worker_identity.hpp"
#include "messages/worker_versions.hpp"

#include <algorithm>
#include <set>

namespace overwatch {

namespace {

task_status status_after(const finish_command& x, bool cancelled) {
  if (x.requeue && !cancelled)
    return task_status::queued;
  if (x.kind == violation::none)
    return task_status::completed;
  if (cancelled)
    return task_status::cancelled;
  return x.retry_at ? task_status::retrying : task_status::failed;
}

// The outcome of an edge node's attempt may arrive days after its end. Its times are untrusted.
timestamp end_of_attempt(const task_state& x, uint32_t format, timestamp arrival) {
  auto is_measured = format >= edge_format && x.status == task_status::running && x.started_at && x.execution;
  if (!is_measured || !offline_allowance_of(x.worker) || *x.started_at < timestamp{} || x.execution->count() < 0)
    return arrival;
  return *x.started_at + std::min(*x.execution, arrival - *x.started_at);
}

// The health manager knows more than the stored alert, such as silences, and cancels a queued repair for those reasons.
bool is_alert_unresolved(const document_table& documents, const std::string& id) {
  const auto* stored = documents.find(document_kind::alert, id);
  alert_document document;
  alert_record alert;
  return stored == nullptr || !decode(*stored->value, document) || !decode(document.record, alert) ||
         alert.state != alert_state::resolved; // a repair may precede the first document of its alert
}

// Only the control partition has schedules and alerts, and their tasks.
std::string_view why_not_to_start(const task_spec& x, const partition_context& context,
                                  const document_table& documents) {
  if (context.format < fleet_format || context.partition != control_partition)
    return {};
  return why_unwanted(
    x, {[&](const std::string& name) { return documents.find(document_kind::schedule, name) != nullptr; },
        [&](const task_id& id) {
          return x.unique_key != unique_key_of_repair(id) || is_alert_unresolved(documents, x.origin.id);
        }});
}

// A login is committed before its session gets an attempt, so the document describes the process that gets this one.
std::optional<uint64_t> incarnation_for_rollout(const start_command& x, const partition_context& context,
                                                const document_table& documents) {
  if (context.format < fleet_format || !offline_allowance_of(x.worker) || !is_held_by_rollout(documents, x.id))
    return std::nullopt;
  const auto* stored = documents.find(document_kind::edge, edge_document_name(edge_node_prefix, x.node));
  edge_node_document node;
  return stored != nullptr && decode(*stored->value, node) ? std::optional{incarnation_of(node)} : std::nullopt;
}

// A task that a dependency or a gate stopped has not failed itself. A rollback task has the type of its failed task, so
// its success would hide every second failure.
bool shows_health_of_type(const task_entry& x, task_status outcome) {
  if (outcome == task_status::completed)
    return !x.spec->further.get(rollback_of);
  const auto cause = x.state.error.kind;
  return outcome == task_status::failed && cause != violation::dependency && cause != violation::gate;
}

// The KV prefixes of a snapshot, without those that another one includes.
std::vector<std::string> prefixes_of(const task_spec& spec) {
  std::vector<std::string> result;
  for (const auto& scope : scopes_of({spec.snapshot.keys, {}}))
    result.push_back(scope.substr(1));
  return result;
}

} // namespace

command_result task_lifecycle::add_task(const submission& given, bool check_id, applied_entry& out, bool waits) {
  if (check_id)
    if (const auto* found = tasks_.lookup(given.spec->id))
      return accepted(given.spec->id, found->state.status, true);
  if (auto fault = check_partition(*given.spec))
    return refused(given.spec->id, std::move(fault));
  auto bound = with_rules(*given.spec);
  const auto changed = bound ? submission{std::move(bound), given.payload} : submission{};
  const auto& submitted = changed.spec ? changed : given;
  const auto& spec = *submitted.spec;
  if (auto fault = dependencies_.check_parents(spec))
    return refused(spec.id, std::move(fault));
  if (auto fault = check_key_holder(spec))
    return refused(spec.id, std::move(fault));
  const auto holder = keys_.holder_of(spec.unique_key);
  auto* first = holder ? tasks_.lookup(*holder) : nullptr;
  if (!spec.unique_key.empty() && displaces(spec, first))
    return take_key(with_current_links(submitted), first, waits, out);
  if (holder)
    return accepted(*holder, first ? first->state.status : task_status::completed, true);
  if (spec.unique_key.empty() && spec.depends_on.empty())
    return insert_task(submitted, waits ? 1 : 0, out);
  auto next = with_current_links(submitted);
  const auto may_wait = !spec.unique_key.empty() && !spec.further.get(succession_of_key); // a successor waits already
  const auto settling = may_wait ? successions_.last_to_settle(spec.unique_key) : std::nullopt;
  if (settling) {
    auto waiting = std::make_shared<task_spec>(*next.spec);
    wait_for_holder(*settling, *waiting);
    next.spec = std::move(waiting);
  }
  return insert_task(next, (waits ? 1 : 0) + (settling ? 1 : 0), out);
}

command_result task_lifecycle::insert_task(const submission& submitted, uint32_t other_parents, applied_entry& out,
                                           task_state initial) {
  const auto& spec = *submitted.spec;
  keys_.claim(spec);
  auto& task = tasks_.add(submitted);
  task.state = std::move(initial);
  pins_.adopt(task);
  tasks_.count(task, 1);
  ++context_.totals.submitted;
  tasks_.touch(task);
  link_steps(spec, out);
  const auto spec_of = [this](const task_id& id) {
    const auto* found = tasks_.lookup(id);
    return found != nullptr ? found->spec.get() : nullptr;
  };
  if (const auto* cached = keys_.find_result(spec, spec_of)) {
    report_change(change_kind::created, task, task_status::pending, out);
    complete_with(task, cached->task, std::make_shared<const std::string>(cached->result), out);
    return accepted(spec.id, task.state.status);
  }
  auto broken = dependencies_.join_parents(task, out);
  task.state.parents_left += other_parents;
  if (spec.scheduled_at && *spec.scheduled_at > context_.now())
    task.state.due = spec.scheduled_at;
  if (task.state.parents_left > 0)
    admission_.set_waits(task, {wait_cause::parents});
  if (!broken.is_nil()) {
    report_change(change_kind::created, task, task_status::pending, out);
    settle_parent_of(task, broken, task_status::failed, out);
    return accepted(spec.id, task.state.status);
  }
  if (!task.state.due && task.state.parents_left == 0)
    admission_.admit(task, out);
  report_change(change_kind::created, task, task_status::pending, out);
  return accepted(spec.id, task.state.status);
}

void task_lifecycle::link_steps(const task_spec& x, applied_entry& out) {
  if (context_.format < steps_format || x.further.empty())
    return;
  if (auto parent = x.further.get(parent_task); parent && context_.is_remote(*parent))
    dependencies_.watch(*parent, x.id, out);
  if (auto undone = x.further.get(rollback_of); undone && steps_.summary(*undone) != nullptr) {
    steps_.set_rollback_task(*undone, x.id);
    set_undo_status(*undone, rollback_status::running, "task " + to_string(x.id) + " undoes its steps", out);
  }
}

void task_lifecycle::settle_parent_of(task_entry& x, const task_id& parent, task_status status, applied_entry& out) {
  auto policy = status == task_status::completed ? dependency_policy::run : x.spec->on_dependency_failure;
  auto why = "task " + to_string(parent) + " that it depends on did not complete";
  if (policy == dependency_policy::cancel) {
    cancel(x, why, out);
  } else if (policy == dependency_policy::fail) {
    fail(x, violation::dependency, std::move(why), out);
  } else {
    tasks_.touch(x);
    if (--x.state.parents_left > 0)
      return;
    admission_.set_waits(x, {});
    if (!x.state.due)
      admission_.admit_and_report(x, x.state.status, out);
  }
}

// -- attempts -----------------------------------------------------------------

command_result task_lifecycle::run(const start_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  if (state.status != task_status::queued || !state.waits_for.empty())
    return refused(x.id, wrong_status(x.id, state.status, "only a queued task can start"));
  // The scheduler can still have the task in the queue of before its pin, as well as in its present one.
  if (const auto pin = context_.format >= versions_format ? task.spec->further.get(pinned_version) : std::nullopt;
      pin && *pin != identity_of(x.worker).version)
    return refused(x.id, wrong_status(x.id, state.status, "it is pinned to version " + *pin));
  if (is_withdrawn_by_rollout(documents_, *task.spec)) {
    cancel(task, std::string{withdrawal_reason}, out);
    return refused(x.id, wrong_status(x.id, state.status, "its rollout withdrew it"));
  }
  // A run that has recorded steps continues, so that it is not left half done.
  if (const auto why = why_not_to_start(*task.spec, context_, documents_); !why.empty() && !steps_.summary(x.id)) {
    cancel(task, std::string{why}, out);
    return refused(x.id, wrong_status(x.id, state.status, std::string{why}));
  }
  // After a correction of the clock, the deadline may not have been moved yet.
  if (context_.format >= expiry_format && context_.clock().settled && has_expired(*task.spec, context_.now())) {
    fail(task, violation::timeout, "the deadline passed before an attempt completed", out);
    return refused(x.id, wrong_status(x.id, state.status, "its deadline has passed"));
  }
  if (const auto* gate = admission_.closed_gate(task); gate && !admission_.awaited_gate(task)) {
    const auto why =
      "gate " + *gate + (admission_.declared_gates().contains(*gate) ? " is closed" : " is not declared");
    fail(task, violation::gate, why, out);
    return refused(x.id, wrong_status(x.id, state.status, why));
  }
  admission_.prepare_start(task);
  if (auto reason = admission_.blocked_from_start(task, x.node)) {
    auto fault = wrong_status(x.id, state.status, "it is waiting for " + reason.text());
    admission_.park_queued(task, std::move(reason), out);
    return refused(x.id, std::move(fault));
  }
  if (const auto incarnation = incarnation_for_rollout(x, context_, documents_))
    tasks_.edit_spec(task).further.set(started_in_incarnation, *incarnation);
  if (auto fault = begin_attempt(task, x.node, x.worker, out))
    return refused(x.id, std::move(fault));
  if (context_.format >= ordering_format) // tasks may be parked only because this one was in front of them
    admission_.wake_others(*task.spec, out);
  return accepted(x.id, state.status);
}

failure task_lifecycle::begin_attempt(task_entry& x, std::string node, std::string worker, applied_entry& out) {
  if (auto fault = save_keys(x)) {
    fail(x, violation::exception, fault.message, out);
    return fault;
  }
  auto& state = x.state;
  auto before = state.status;
  state.node = std::move(node);
  const auto backlog_since = admission_.backlog_since(x);
  admission_.start(x);
  tasks_.set_status(x, task_status::running);
  state.fence = {context_.totals.epoch, state.fence.attempt + 1};
  state.started_at = context_.now();
  state.execution.reset();
  state.percent = 0;
  state.message.clear();
  state.worker = std::move(worker);
  state.rollback = rollback_status::none;
  state.rollback_message.clear();
  state.usage = {};
  ++context_.totals.attempts;
  auto& change = tasks_.touch_and_report(change_kind::started, x, before, out);
  change.payload = tasks_.payload_of(x);
  change.parents = dependencies_.results_of_parents(*x.spec);
  change.backlog_since = backlog_since;
  return {};
}

void task_lifecycle::remember_attempt(task_entry& x, task_status next, task_error error, uint32_t log_lines) {
  auto is_in_state = x.state.fence.attempt == 1 && is_terminal(next) && log_lines == 0;
  if (context_.format < history_format || is_in_state)
    return;
  auto known = x.state.fence.attempt > 1 ? tasks_.history_of(x) : nullptr;
  auto history = known ? std::make_shared<task_history>(*known) : std::make_shared<task_history>();
  auto ended = newest_attempt(x.state);
  ended.finished_at = end_of_attempt(x.state, context_.format, context_.now());
  ended.execution = x.state.execution;
  ended.error = std::move(error);
  ended.next = next;
  ended.log_lines = log_lines;
  history->add(std::move(ended));
  x.history = std::move(history);
  x.history_stored = false;
  tasks_.touch(x);
}

command_result task_lifecycle::run(const finish_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  if (state.status != task_status::running || state.fence != x.fence)
    return refused(x.id, wrong_status(x.id, state.status, "only the latest attempt can report an outcome"));
  account_attempt(task, x);
  const auto goes_on = x.requeue && !state.cancel_requested;
  const auto suspends = goes_on && hand_back_of(x.requeue, x.message) == hand_back::suspension;
  auto wait = suspends ? take_suspension(task) : std::nullopt;
  const auto holds = should_hold(task, x);
  if ((holds || suspends) && task.spec->further.get(outdated_attempt) == x.fence.attempt)
    wait = suspension{};
  const auto next = wait || holds ? task_status::pending : status_after(x, state.cancel_requested);
  remember_attempt(task, next, wait ? task_error{} : task_error{x.kind, x.message}, x.log_lines);
  settle_rollback(task, x, out);
  release_limits(task, keeps_locks(*task.spec) || (wait && wait->keeps_locks), out);
  if (wait) {
    state.percent = x.percent;
    state.message = x.progress;
    suspend(task, *wait, out);
  } else if (goes_on) {
    requeue(task, suspends, out);
  } else {
    store_outcome(task, x);
    if (x.kind == violation::none)
      end(task, task_status::completed, out);
    else
      follow_failure(task, x, holds, out);
  }
  return accepted(x.id, state.status);
}

// What the attempt has used. One that no handler has begun does not count.
void task_lifecycle::account_attempt(task_entry& x, const finish_command& how) {
  auto& state = x.state;
  const auto is_unstarted = hand_back_of(how.requeue, how.message) == hand_back::unstarted;
  if (context_.format >= step_keys_format && is_unstarted && state.started_at)
    admission_.return_rates(*x.spec, *state.started_at);
  if (context_.format >= overload_format && is_unstarted && x.spec->task_type == "user_task") {
    auto& further = tasks_.edit_spec(x).further;
    further.set(uncounted_attempts, further.get(uncounted_attempts).value_or(0) + 1);
  }
  if (how.started_at) {
    state.started_at = how.started_at;
    state.execution = how.execution;
  }
  state.usage = how.usage;
  pins_.end_attempt(x);
}

// What an attempt that has suspended itself waits for. Nothing: it is requeued like one that was interrupted.
std::optional<suspension> task_lifecycle::take_suspension(task_entry& x) {
  const auto deliveries = steps_.deliveries();
  auto wait = start_over(x) ? suspension{} : steps_.suspension_of(x.spec->id, x.state.fence.attempt);
  forget_failures(x, deliveries);
  if (wait && wait->keeps_locks && x.spec->further.get(has_lost_keys)) // its replay suspends with all of its locks
    wait.reset();
  return wait;
}

void task_lifecycle::release_limits(task_entry& x, bool keeps_its_locks, applied_entry& out) {
  const auto keeps = keeps_its_locks && context_.format >= settlement_format;
  if (keeps && context_.format >= lock_order_format && !x.spec->further.get(has_kept_locks))
    for (const auto& id : steps_.open_children(x.spec->id)) // they may now pass the tasks that wait for its locks
      if (const auto* child = tasks_.lookup(id); child != nullptr && !locks_of(*child->spec).empty())
        admission_.recheck(*child);
  if (keeps)
    admission_.begin_keeping(x);
  admission_.release(x, out);
  if (!keeps)
    admission_.end_keeping(x);
}

void task_lifecycle::requeue(task_entry& x, bool has_suspended, applied_entry& out) {
  const auto keeps_position = (context_.format >= turns_format && !has_suspended) ||
                              (context_.format >= ordering_format && has_ordered_name(*x.spec));
  if (!keeps_position)
    admission_.forget_arrival(x);
  admission_.admit_and_report(x, task_status::running, out);
}

void task_lifecycle::store_outcome(task_entry& x, const finish_command& how) {
  auto& state = x.state;
  if (!is_driven(state)) { // else its progress comes from the Raft log
    state.percent = how.percent;
    state.message = how.progress;
  }
  if (how.result) {
    x.result = how.result;
    tasks_.touch(x);
  }
  if (how.kind != violation::none) {
    state.error = {how.kind, how.message};
    context_.totals.count_violation(how.kind);
    ++(how.kind == violation::lost ? state.lost_in_a_row : state.failures);
    return;
  }
  state.percent = 100;
  state.error = {};
  state.lost_in_a_row = 0;
  if (how.result)
    keys_.store_result(*x.spec, *how.result);
}

void task_lifecycle::follow_failure(task_entry& x, const finish_command& how, bool holds, applied_entry& out) {
  if (x.state.cancel_requested) {
    end(x, task_status::cancelled, out);
  } else if (holds) {
    hold(x, out);
  } else if (!how.retry_at) {
    end(x, task_status::failed, out);
  } else {
    ++context_.totals.retries;
    tasks_.set_status(x, task_status::retrying);
    admission_.begin_backoff(x, how.kind == violation::lost);
    x.state.due = how.retry_at;
    tasks_.touch_and_report(change_kind::retrying, x, task_status::running, out);
    if (*how.retry_at <= context_.now())
      admission_.admit_and_report(x, task_status::retrying, out);
  }
}

bool task_lifecycle::start_over(task_entry& x) {
  auto payload = steps_.start_over(x.spec->id, x.state.fence.attempt);
  if (!payload)
    return false;
  tasks_.set_payload(x, std::move(*payload));
  pins_.take(x);
  auto& fields = tasks_.edit_spec(x).further;
  fields.set(task_generation, fields.get(task_generation).value_or(0) + 1);
  fields.take(resumed_from);
  fields.take(unfit_signal);
  fields.take(restarts_children);
  x.state.failures = 0;
  x.state.lost_in_a_row = 0;
  x.state.error = {};
  return true;
}

void task_lifecycle::reschedule(task_entry& x, std::optional<timestamp> due, applied_entry& out) {
  auto& state = x.state;
  if (state.status != task_status::pending || state.fence.attempt > 0 || !state.due || state.due == due)
    return;
  state.due = due;
  if (due || state.parents_left > 0)
    tasks_.touch_and_report(change_kind::parked, x, state.status, out);
  else
    admission_.admit_and_report(x, state.status, out);
}

void task_lifecycle::suspend(task_entry& x, const suspension& wait, applied_entry& out) {
  auto& state = x.state;
  const auto before = state.status;
  admission_.forget_arrival(x);
  state.due = wait.due;
  admission_.set_waits(x, wait.reason);
  if (context_.format >= signal_lists_format && !wait.signals.empty() &&
      signals_awaited_by(*x.spec, state) != wait.signals) {
    auto& further = tasks_.edit_spec(x).further;
    further.take(several_signals);
    if (wait.signals.size() > 1)
      further.set(several_signals, wait.signals);
  }
  if (!wait.reason) {
    admission_.admit_and_report(x, before, out);
    return;
  }
  tasks_.set_status(x, task_status::pending);
  tasks_.touch_and_report(change_kind::parked, x, before, out);
}

void task_lifecycle::update_suspension(task_entry& x, applied_entry& out) {
  const auto& state = x.state;
  if (!wait_of(state).suspends())
    return;
  const auto deliveries = steps_.deliveries();
  auto wait = steps_.suspension_of(x.spec->id, state.fence.attempt).value_or(suspension{});
  if (forget_failures(x, deliveries) || wait.reason != wait_of(state) || wait.due != state.due)
    suspend(x, wait, out);
}

// -- ending -------------------------------------------------------------------

void task_lifecycle::end(task_entry& x, task_status status, applied_entry& out) {
  auto before = x.state.status;
  auto finished_at = end_of_attempt(x.state, context_.format, context_.now());
  if (finished_at < context_.now() - std::chrono::seconds{1}) // retention counts from the arrival
    tasks_.edit_spec(x).further.set(kept_since, context_.now());
  if (shows_health_of_type(x, status))
    health_.add_outcome(x.spec->task_type, status == task_status::failed);
  const auto held_names = admission_.holds_users_names(x);
  end_hold(x);
  admission_.leave_queue(x);
  admission_.end_keeping(x);
  const auto& spec = *x.spec;
  tasks_.set_status(x, status);
  auto& state = x.state;
  state.finished_at = finished_at;
  state.due.reset();
  context_.totals.count_end(state);
  const auto is_withdrawn =
    context_.format >= replacement_format && status == task_status::cancelled && state.fence.attempt == 0;
  if (!spec.unique_for || is_withdrawn) // else the key is held for that duration, whatever the outcome
    keys_.release(spec);
  return_key(spec);
  dependencies_.forget_parents(spec, out);
  tasks_.touch_and_report(change_kind::ended, x, before, out);
  if (before != task_status::running)
    admission_.wake_others(spec, out);
  ended_.push_back({spec.id, status, held_names});
}

void task_lifecycle::complete_with(task_entry& x, const task_id& other, std::shared_ptr<const std::string> result,
                                   applied_entry& out) {
  x.state.cached_from = other;
  x.state.percent = 100;
  context_.dirty_bytes += result ? result->size() : 0;
  x.result = std::move(result);
  end(x, task_status::completed, out);
}

void task_lifecycle::fail(task_entry& x, violation kind, std::string message, applied_entry& out) {
  x.state.error = {kind, std::move(message)};
  context_.totals.count_violation(kind);
  end(x, task_status::failed, out);
}

command_result task_lifecycle::cancel(task_entry& x, const std::string& reason, applied_entry& out) {
  auto& state = x.state;
  const auto id = x.spec->id;
  if (state.status == task_status::cancelled || (state.status == task_status::running && state.cancel_requested))
    return accepted(id, state.status, true);
  if (is_terminal(state.status))
    return refused(id, wrong_status(id, state.status, "a finished task cannot be cancelled"));
  state.cancel_reason = reason;
  state.cancel_requested = true;
  if (is_driven(state)) {
    cancel_driven(x, out);
  } else if (state.status == task_status::running) {
    if (context_.format >= backoff_locks_format && has_users_name(*x.spec))
      tasks_.edit_spec(x).further.set(cancel_requested_at, context_.now());
    tasks_.touch_and_report(change_kind::cancelling, x, state.status, out);
  } else {
    end(x, task_status::cancelled, out);
  }
  return accepted(id, state.status);
}

void task_lifecycle::cancel_driven(task_entry& x, applied_entry& out) {
  finish_command how;
  how.kind = violation::exception; // restores its KV keys
  settle_rollback(x, how, out);
  admission_.release(x, out);
  x.state.execution = context_.clock().age(*x.state.started_at, context_.now());
  remember_attempt(x, task_status::cancelled, {}, 0);
  end(x, task_status::cancelled, out);
}

std::optional<std::pair<task_id, task_status>> task_lifecycle::take_ended() {
  being_settled_ = {};
  if (ended_.empty())
    return std::nullopt;
  being_settled_ = ended_.front();
  ended_.pop_front();
  return std::pair{being_settled_.id, being_settled_.status};
}

// A completed task owes only cleanups, which revert nothing.
void task_lifecycle::add_rollback_task(const task_entry& owner, submission x, applied_entry& out) {
  if (being_settled_.id == owner.spec->id && being_settled_.held_names &&
      being_settled_.status != task_status::completed && !x.spec->scheduled_at) {
    auto spec = std::make_shared<task_spec>(*x.spec);
    admission_.hand_over(owner, *spec);
    x.spec = std::move(spec);
  }
  add_task(x, true, out);
}

// -- rollback -----------------------------------------------------------------

failure task_lifecycle::save_keys(task_entry& x) {
  if (x.spec->snapshot.keys.empty())
    return {};
  auto saved = std::make_shared<saved_keys>();
  for (const auto& prefix : prefixes_of(*x.spec))
    for (auto [i, last] = documents_.with_prefix(document_kind::key, prefix); i != last; ++i) {
      if (saved->keys.size() == key_limits::captured_keys)
        return {ec::too_large, "/snapshot/keys",
                "its snapshot would hold more than " + std::to_string(key_limits::captured_keys) +
                  " keys: narrow the prefixes in snapshot.keys"};
      saved->keys.push_back({i->first.second, *i->second.value, i->second.version});
    }
  x.saved = std::move(saved);
  x.saved_stored = false;
  return {};
}

void task_lifecycle::restore_keys(task_entry& x, applied_entry& out) {
  auto saved = tasks_.find_saved(x.spec->id);
  if (!saved)
    return;
  displaced_keys displaced{context_.now(), x.state.fence.attempt};
  std::set<std::string> wanted;
  for (const auto& key : saved->keys) {
    wanted.insert(key.key);
    const auto* present = documents_.find(document_kind::key, key.key);
    if (present != nullptr && *present->value != key.value)
      displaced.add(key.key, *present->value, false);
    if (!present || present->version != key.version)
      documents_.put(document_kind::key, key.key, std::make_shared<const std::string>(key.value),
                     ++context_.totals.last_version, context_.now(), out);
  }
  std::vector<std::string> appeared;
  for (const auto& prefix : prefixes_of(*x.spec))
    for (auto [i, last] = documents_.with_prefix(document_kind::key, prefix); i != last; ++i)
      if (!wanted.contains(i->first.second)) {
        appeared.push_back(i->first.second);
        displaced.add(i->first.second, *i->second.value, true);
      }
  if (context_.format >= type_rules_format)
    outputs_.add(x.spec->id, displaced.take_lines(), steps_.summary(x.spec->id) != nullptr);
  for (const auto& key : appeared)
    documents_.put(document_kind::key, key, nullptr, ++context_.totals.last_version, context_.now(), out);
}

// True if the keys in the task's scope are still those that it has captured.
bool task_lifecycle::has_saved_keys(const task_entry& x) const {
  const auto saved = tasks_.find_saved(x.spec->id);
  if (!saved)
    return false;
  auto next = saved->keys.begin();
  for (const auto& prefix : prefixes_of(*x.spec))
    for (auto [i, last] = documents_.with_prefix(document_kind::key, prefix); i != last; ++i, ++next)
      if (next == saved->keys.end() || next->key != i->first.second || next->version != i->second.version)
        return false;
  return next == saved->keys.end();
}

// An attempt has ended: restores its KV keys, or keeps their snapshot. The command reports on its files.
void task_lifecycle::settle_rollback(task_entry& x, const finish_command& how, applied_entry& out) {
  auto& state = x.state;
  if (how.rollback != rollback_status::failed && x.spec->further.get(undo_owed)) // a new leader has reached the node
    tasks_.edit_spec(x).further.take(undo_owed);
  if (how.rollback == rollback_status::failed && context_.format >= owed_undo_format && !awaits_restore(*x.spec))
    tasks_.edit_spec(x).further.set(undo_owed, {false, owed_undo::phase::open, state.node});
  const auto& scope = x.spec->snapshot;
  tasks_.touch(x);
  if (how.kind == violation::none && !how.requeue) {
    state.rollback = rollback_status::none;
    x.changed_no_key = context_.format >= undo_paths_format && !scope.keys.empty() && has_saved_keys(x);
    if (x.spec->keep_snapshot.count() > 0)
      state.snapshot_until = context_.now() + x.spec->keep_snapshot;
    else
      x.drop_saved();
    return;
  }
  if (!scope.keys.empty())
    restore_keys(x, out);
  x.drop_saved();
  state.rollback = how.rollback;
  if (state.rollback == rollback_status::none && !scope.keys.empty())
    state.rollback = rollback_status::done;
  state.rollback_message = how.rollback_message;
  apply_rollback_callback(x);
}

// A failure of any part fails the rollback. Undos that are running apply the callback when they end.
bool task_lifecycle::apply_rollback_callback(task_entry& x) {
  auto& state = x.state;
  const auto* all = context_.format >= replay_format ? steps_.summary(x.spec->id) : nullptr;
  if (all == nullptr || all->callback_attempt == 0 || all->callback_attempt != state.fence.attempt)
    return false;
  const auto failed = !all->callback_error.empty();
  if (state.rollback != rollback_status::none && (state.rollback != rollback_status::done || !failed))
    return false;
  state.rollback = failed ? rollback_status::failed : rollback_status::done;
  state.rollback_message =
    failed ? "the rollback callback failed: " + all->callback_error : "the rollback callback ran";
  return true;
}

void task_lifecycle::set_undo_status(const task_id& id, rollback_status status, std::string message,
                                     applied_entry& out) {
  auto* task = tasks_.lookup(id);
  if (task == nullptr)
    return;
  if (context_.format >= settlement_format && status == rollback_status::running && !is_settling(*task->spec))
    tasks_.edit_spec(*task).further.set(unsettled, {unsettled_of(*task->spec).items, true});
  if (context_.format >= entity_format && status == rollback_status::running && !task->spec->unique_key.empty())
    successions_.set_settling(*task->spec, true);
  // On a completed task, `running` means that its snapshot is being restored, and a cleanup is no rollback.
  if (task->state.status == task_status::completed && context_.format >= settlement_format &&
      (status == rollback_status::running || !steps_.summary(id)->settlement.undone_with_parent)) {
    if (task->state.rollback == rollback_status::none)
      task->state.rollback_message = status == rollback_status::failed ? std::move(message) : std::string{};
    tasks_.touch(*task);
    return;
  }
  task->state.rollback = status;
  task->state.rollback_message = std::move(message);
  apply_rollback_callback(*task);
  tasks_.touch_and_report(change_kind::rollback, *task, task->state.status, out);
}

} // namespace overwatch
