#include "actors/state/values/format.hpp"
#include "actors/state/steps/step_commands.hpp"
#include "messages/front_bytes.hpp"
#include "messages/retry_obstacle.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

/// The rollback of a task's steps, and the writes that it needs from attempts that have ended.
namespace overwatch {

namespace {

constexpr retry_policy undo_retry{10, backoff_kind::exponential};

} // namespace

// -- steps that outlive their attempt --------------------------------------------

bool step_commands::outlasts_attempt(const task_entry& task, uint32_t attempt, const step_write& x) {
  if (context_.format < replay_format || attempt == 0 || attempt > task.state.fence.attempt)
    return false;
  if (x.kind != step_kind::run)
    return x.kind == step_kind::rollback && x.operation != step_operation::begin;
  const auto* step = steps_.find(task.spec->id, x.kind, x.name);
  if (step == nullptr)
    return false;
  if (x.operation == step_operation::update)
    return x.duration.has_value();
  return x.operation == step_operation::put && step->record.status == step_status::started &&
         step->record.attempt == attempt;
}

// An effect that ends after its undo has to be undone again.
failure step_commands::write_late(task_entry& task, uint32_t attempt, const step_write& x, applied_entry& out) {
  const auto id = task.spec->id;
  const auto before = steps_.find(id, x.kind, x.name)->record;
  const auto ends = x.operation == step_operation::put && (!before.undone_at || x.error.empty() || x.in_doubt);
  if (ends) {
    if (auto fault = steps_.check_bytes(id, x.result.size() + x.note.size()))
      return fault;
    steps_.write(id, attempt, x);
    steps_.annotate(id, before.number, x);
  }
  if (x.duration)
    steps_.hold(id, before.number, *x.duration);
  const auto& all = *steps_.summary(id);
  if (task.state.rollback == rollback_status::running || is_settling(*task.spec)) {
    if (auto* rollback_task = all.rollback_task.is_nil() ? nullptr : tasks_.lookup(all.rollback_task))
      lifecycle_.reschedule(*rollback_task, rollback_start_of(task), out);
  } else if (ends && before.undone_at && all.retried) {
    lifecycle_.set_undo_status(id, rollback_status::failed,
                               "step \"" + x.name + "\" ended after its undo and after a retry: check its effect", out);
  } else if (ends && before.undone_at) {
    settle(id, out);
  }
  return {};
}

// The end of a running attempt applies the outcome.
void step_commands::record_callback(task_entry& task, uint32_t attempt, const std::string& error, applied_entry& out) {
  steps_.set_callback(task.spec->id, attempt, error);
  const auto status = task.state.status;
  if (status != task_status::running && status != task_status::completed && lifecycle_.apply_rollback_callback(task))
    tasks_.touch_and_report(change_kind::rollback, task, status, out);
  if (is_terminal(status) && context_.format >= settlement_format)
    list_owed(task, is_settling(*task.spec));
}

// -- rollback tasks --------------------------------------------------------------

// Nothing if no step that it must undo may still be running, or if it has waited long enough.
std::optional<timestamp> step_commands::rollback_start_of(const task_entry& x) {
  const auto held = context_.format >= replay_format ? steps_.held_until(x.spec->id) : std::nullopt;
  const auto waited = context_.clock().age(x.state.finished_at.value_or(context_.now()), context_.now());
  if (!held || waited >= step_limits::rollback_delay)
    return std::nullopt;
  return std::min<timestamp>(*held, context_.now() + step_limits::rollback_delay - waited);
}

void step_commands::start_rollback(task_entry& x, applied_entry& out) {
  steps_.hold_started(x.spec->id);
  const auto rollback_task = rollback_task_of(*x.spec, rollback_start_of(x));
  lifecycle_.pins().take(x);
  lifecycle_.add_rollback_task(x, rollback_task, out);
}

// Its payload is not the original one, so that a worker without steps cannot mistake it for new work.
submission step_commands::rollback_task_of(const task_spec& x, std::optional<timestamp> start) {
  auto spec = std::make_shared<task_spec>();
  spec->id = task_id_generator{x.id.high ^ x.id.low}.next(context_.now(), context_.partition);
  if (context_.format >= replay_format) // a task can have a second rollback
    spec->id = tasks_.unused_id(spec->id);
  const auto name = "Roll back " + x.name;
  spec->scheduled_at = start;
  spec->name = front_bytes(name, task_limits::name_bytes);
  spec->task_type = x.task_type;
  spec->subsystem = x.subsystem;
  spec->importance = x.importance;
  spec->context = x.context;
  spec->timeout = x.timeout;
  spec->retry = undo_retry;
  spec->resources = x.resources;
  spec->concurrency = x.concurrency;
  if (auto more = x.further.get(more_concurrency))
    spec->further.set(more_concurrency, *more);
  spec->placement = x.placement;
  if (const auto version = context_.format >= versions_format ? x.further.get(pinned_version) : std::nullopt)
    spec->further.set(pinned_version, *version);
  spec->fairness_key = x.fairness_key;
  std::ranges::copy_if(x.depends_on, std::back_inserter(spec->depends_on),
                       [this](const task_id& id) { return !context_.is_remote(id) && tasks_.lookup(id) != nullptr; });
  spec->on_dependency_failure = dependency_policy::run;
  spec->origin = {origin_kind::task, to_string(x.id)};
  spec->created_at = context_.now();
  spec->further.set(rollback_of, x.id);
  return {std::move(spec), std::make_shared<const std::string>(R"({"rollback_of":")" + to_string(x.id) + "\"}")};
}

failure step_commands::write_undo(const task_id& owner, const step_write& x) {
  auto* task = tasks_.lookup(owner);
  if (x.kind == step_kind::rollback && x.operation == step_operation::put && task != nullptr &&
      steps_.find(owner, x.kind, x.name) != nullptr) {
    steps_.set_callback(owner, task->state.fence.attempt, x.error);
    return {};
  }
  if (x.kind == step_kind::value && task != nullptr && context_.format >= entity_format)
    return publish(*task, x);
  if (x.kind != step_kind::undo)
    return {ec::invalid, "/kind",
            "a rollback task can only record undos, and publish values once all nodes run Overwatch 0.6.0"};
  const auto* step = task != nullptr ? steps_.find(owner, step_kind::run, x.name) : nullptr;
  if (step == nullptr || (!is_due(*task, *steps_.summary(owner), step->record) && !step->record.undone_at))
    return {ec::invalid, "/name", "task " + to_string(owner) + " has no step with this name whose undo is owed"};
  const auto skips = x.operation == step_operation::skip && !step->record.undone_at;
  steps_.mark_undone(owner, step->record.number, skips);
  if (skips) {
    report_step(*task, skipped_undos, x.name);
    lifecycle_.health().add_skipped_undo(task->spec->task_type, owner);
  }
  return {};
}

failure step_commands::write_cleanup(const task_id& id, const step_write& x) {
  const auto* step = steps_.find(id, step_kind::run, x.name);
  if (step == nullptr || !step->record.deferred || x.operation != step_operation::put)
    return {ec::invalid, "/kind", "only a rollback task records an undo, unless its step has `defer`"};
  steps_.mark_undone(id, step->record.number);
  return {};
}

// The stored undos decide, not the outcome: a worker without steps may have completed the rollback task.
void step_commands::end_undo(const task_id& owner, const task_entry& rollback_task, applied_entry& out) {
  const auto* all = steps_.summary(owner);
  auto* task = tasks_.lookup(owner);
  if (all == nullptr || task == nullptr || all->rollback_task != rollback_task.spec->id)
    return;
  if (!has_due_work(*task)) {
    settle(owner, out);
    return;
  }
  const auto cause = rollback_task.state.status == task_status::completed ? "its worker does not run undos"
                                                                          : why_child_ended(rollback_task.state);
  const auto names = context_.format >= replay_format ? ": " + steps_.owed_names(owner) : std::string{};
  auto left = "steps left to undo: " + std::to_string(all->open_undos) + " (" + cause + ")" + names;
  if (!rolls_back(*task, *all) || owes_hook(*task))
    left = std::string{owes_hook(*task) ? "the rollback callback" : "a cleanup"} + " has not run (" + cause + ")";
  end_settlement(*task, rollback_status::failed,
                 left + "; retry task " + to_string(all->rollback_task) + " to continue", out);
}

failure step_commands::check_undos_allow_retry(const task_entry& x, const retry_options& options) {
  const auto undone = x.spec->further.get(rollback_of);
  const auto* owner = undone ? tasks_.lookup(*undone) : &x;
  const auto subject = "task " + to_string(undone.value_or(x.spec->id));
  const auto* all = owner != nullptr ? steps_.summary(owner->spec->id) : nullptr;
  if (all != nullptr && ((owner->state.rollback == rollback_status::running && !all->rollback_task.is_nil()) ||
                         is_settling(*owner->spec)))
    return {ec::conflict, "/status", "the steps of " + subject + " are being undone; try again when that has ended"};
  if (!undone && resumption_.is_linked(x.spec->id))
    return {ec::conflict, "/status", subject + " is being resumed by a retry of its parent; try again in a moment"};
  if (!undone && !options.fresh)
    if (auto obstacle = resumption_.why_not_resumable(x.spec->id, options.mode == retry_mode::force); !obstacle.empty())
      return {ec::conflict,
              std::string{resumption_.why_not_resumable(x.spec->id, true).empty() ? retry_needs_choice_field
                                                                                  : retry_needs_fresh_field},
              std::move(obstacle)};
  if (undone && (all == nullptr || !has_due_work(*owner)))
    return {ec::conflict, "/status", subject + " has no steps left to undo"};
  if (undone && all->retried)
    return {ec::conflict, "/status", "a retry of " + subject + " has taken over the steps that were not undone"};
  return {};
}

bool step_commands::outlives_retention(const task_id& id) {
  const auto task = tasks_.peek(id);
  if (!task)
    return false;
  const auto undone = task->spec->further.get(rollback_of);
  const auto& fields = task->spec->further;
  const auto* all = undone || task->state.status != task_status::completed || fields.get(unsettled)
                      ? steps_.summary(undone.value_or(id))
                      : nullptr;
  if (all != nullptr && !all->retried && (!undone || all->rollback_task == id)) {
    const auto owner = undone ? tasks_.peek(*undone) : task;
    if (owner &&
        (is_settling(*owner->spec) || all->settlement.failed || (rolls_back(*owner, *all) && all->open_undos > 0)))
      return true;
  }
  if ((fields.get(parent_task) || fields.get(retry_of)) && is_kept_for_parent(id))
    return true;
  return resumption_.may_be_resumed(*task) || lifecycle_.is_kept_for_key(*task);
}

} // namespace overwatch
