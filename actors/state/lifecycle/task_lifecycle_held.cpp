#include "actors/state/log/command_replies.hpp"
#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/hold_choices.hpp"

/// Held tasks; see `messages/held_tasks.hpp`.
namespace overwatch {

bool task_lifecycle::is_entity(const task_spec& x) {
  return context_.format >= entity_format && !x.unique_key.empty() && steps_.successor_payload(x.id) != nullptr &&
         (context_.format < step_keys_format || x.further.get(task_generation) || !steps_.would_owe_undos(x.id));
}

bool task_lifecycle::forget_failures(task_entry& x, uint64_t deliveries) {
  if (context_.format < step_keys_format || x.state.failures == 0 || steps_.deliveries() == deliveries ||
      !is_entity(*x.spec))
    return false;
  x.state.failures = 0;
  return true;
}

command_result task_lifecycle::cancel_for_client(task_entry& x, const std::string& reason, applied_entry& out) {
  const auto id = x.spec->id;
  if (context_.format >= step_keys_format && !is_terminal(x.state.status) && !x.state.cancel_requested &&
      is_entity(*x.spec)) {
    const auto unread = steps_.untaken_signals(id, steps_.peek_summary(id).writing_attempt);
    const entity_loss loss{would_lose_state(*x.spec), static_cast<uint32_t>(unread.size())};
    if (loss.state || loss.signals > 0)
      tasks_.edit_spec(x).further.set(cancel_discards, loss);
  }
  return cancel(x, reason, out);
}

// An entity's state is the payload of its generation, and what its handler has made of earlier messages. The next task
// with its unique key would have neither.
bool task_lifecycle::would_lose_state(const task_spec& x) {
  return is_entity(x) && (x.further.get(task_generation) || steps_.has_handled_signal(x.id));
}

// After a failed restore, another attempt would begin on what this one left behind.
bool task_lifecycle::should_hold(const task_entry& x, const finish_command& how) {
  const auto& spec = *x.spec;
  if (context_.format < held_format || how.kind == violation::none || how.requeue || how.retry_at ||
      x.state.cancel_requested || how.rollback == rollback_status::failed || has_expired(spec, context_.now()))
    return false;
  if (how.exhausted && holds_when_exhausted(spec))
    return true;
  if (!spec.further.get(on_exhausted) && would_lose_state(spec))
    return true;
  const auto* all = steps_.summary(spec.id);
  return all != nullptr && all->hold_attempt != 0 && all->hold_attempt == x.state.fence.attempt;
}

void task_lifecycle::hold(task_entry& x, applied_entry& out) {
  tasks_.edit_spec(x).further.set(held_task, true);
  health_.count_held(x.spec->task_type, 1);
  health_.add_outcome(x.spec->task_type, true);
  suspend(x, {{wait_cause::held}, std::nullopt}, out);
}

void task_lifecycle::end_hold(task_entry& x) {
  if (wait_of(x.state).cause != wait_cause::held)
    return;
  tasks_.edit_spec(x).further.take(held_task);
  health_.count_held(x.spec->task_type, -1);
  admission_.set_waits(x, {});
}

command_result task_lifecycle::resume(task_entry& x, const retry_command& how, applied_entry& out) {
  auto& state = x.state;
  if (how.options.fresh)
    return refused(how.id, {ec::conflict, "/fresh",
                            "task " + to_string(how.id) +
                              " is held and keeps its steps: retry it without `fresh`, or cancel it first"});
  end_hold(x);
  if (context_.format >= hold_choices_format)
    tasks_.edit_spec(x).further.set(uncounted_attempts, state.fence.attempt);
  state.failures = 0;
  state.lost_in_a_row = 0;
  if (how.delay.count() > 0) {
    state.due = context_.now() + how.delay;
    tasks_.touch_and_report(change_kind::parked, x, state.status, out);
  } else {
    admission_.admit_and_report(x, state.status, out);
  }
  return accepted(how.id, state.status);
}

} // namespace overwatch
