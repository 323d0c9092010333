#include "actors/state/steps/task_resumption.hpp"
#include "actors/state/tasks/child_marks.hpp"
#include "actors/state/values/format.hpp"
#include "messages/hold_choices.hpp"

#include <algorithm>
#include <utility>

/// The choices that a held task offers, and their effects; see `messages/hold_choices.hpp`.
namespace overwatch {

namespace {

uint32_t dropped_number(const step_write& x) {
  return x.kind == step_kind::mark ? child_marks::number_after(x.name, child_marks::dropped) : 0;
}

} // namespace

// -- holding -----------------------------------------------------------------------

void task_resumption::request_hold(task_entry& task, uint32_t attempt, const step_write& x) {
  const auto id = task.spec->id;
  steps_.request_task_hold(id, attempt);
  if (context_.format < hold_choices_format)
    return;
  if (x.name == child_marks::remote_hold && !task.spec->further.get(restarts_children))
    tasks_.edit_spec(task).further.set(restarts_children, false);
  const auto* signal = steps_.find_signal(id, x.signal, x.position);
  if (signal == nullptr)
    return;
  const auto number = signal->record.number;
  auto& fields = tasks_.edit_spec(task).further;
  const auto earlier = fields.take(unfit_signal).value_or(signal_hold{});
  if (earlier.is_forced && earlier.number == number && steps_.set_signal_aside(id, number))
    fields.set(outdated_attempt, attempt);
  else
    fields.set(unfit_signal, {attempt, number});
}

std::string task_resumption::hold_for_choice(task_entry& task, std::span<const step_write> rest, bool is_full,
                                             std::string problem) {
  const auto id = task.spec->id;
  steps_.request_task_hold(id, task.state.fence.attempt); // also for a library that does not ask for it
  if (dropped_number(rest.front()) == 0) {
    if (context_.format >= hold_choices_format && !task.spec->further.get(restarts_children))
      tasks_.edit_spec(task).further.set(restarts_children, false);
    return problem;
  }
  const auto count = std::ranges::count_if(
    rest, [&](const step_write& x) { return !describe_obstacle(id, dropped_number(x), true).empty(); });
  return std::move(problem) + ". In all, " + (is_full ? "at least " : "") + std::to_string(count) +
         (count == 1 ? " dropped child has" : " dropped children have") +
         " work that stands or is in doubt: retry task " + to_string(id) +
         " with `force` to run the added children under new idempotency keys, in all its maps. Each one that replaces "
         "such a child repeats its effects. To repeat nothing, cancel the task and retry only the failed children";
}

// -- resuming ----------------------------------------------------------------------

// An option decides only the question for which the task is held, so that an operator who forces a whole group after an
// outage decides nothing unasked.
command_result task_resumption::resume_held(task_entry& x, const retry_command& how, applied_entry& out) {
  const auto id = x.spec->id;
  if (context_.format < child_keys_format || !steps_.has_steps(id))
    return lifecycle_.resume(x, how, out);
  const auto attempt = x.state.fence.attempt;
  const auto was_refused = steps_.summary(id)->hold_attempt == attempt;
  const auto has_changed_child = x.spec->further.get(restarts_children) == false;
  if (how.options.fresh && !(was_refused && has_changed_child))
    return lifecycle_.resume(x, how, out); // it refuses
  steps_.renew_refused_keys(id, how.retry, newest_interruption(x));
  const auto reopens_child = steps_.reopen_failed_calls(id, attempt);
  auto& fields = tasks_.edit_spec(x).further;
  auto force = how.options.mode == retry_mode::force;
  if (const auto signal = fields.take(unfit_signal);
      signal && signal->attempt == attempt && std::exchange(force, false))
    fields.set(unfit_signal, {attempt, signal->number, true});
  if (how.options.fresh)
    fields.set(restarts_children, true);
  else if (has_changed_child)
    fields.take(restarts_children);
  const auto has_chosen = force && was_refused;
  if (fields.take(may_drop_children) && has_chosen)
    fields.set(may_drop_children, true);
  if (fields.get(strict_retry) || (reopens_child && steps_.is_strict(id)))
    fields.set(strict_retry, has_chosen);
  if (force)
    fields.set(forced_retry, true);
  else if (reopens_child)
    fields.take(forced_retry);
  auto plain = how;
  plain.options.fresh = false;
  return lifecycle_.resume(x, plain, out);
}

// -- dropped children --------------------------------------------------------------

// A map that only shrinks reports nothing, so those children are known only at the end. A refused request may have
// stored marks, which the library does not send again, so all marks are read.
void task_resumption::drop_children(const task_entry& task, std::span<const step_write> stored) {
  const auto& id = task.spec->id;
  const auto has_completed = task.state.status == task_status::completed;
  if (context_.format < hold_choices_format || !task.spec->further.get(strict_retry) ||
      !(has_completed || std::ranges::any_of(stored, dropped_number)))
    return;
  const auto* all = steps_.summary(id);
  for (uint32_t number = 1; all != nullptr && number <= all->count; ++number) {
    const auto& x = steps_.at(id, number).record;
    if (x.kind != step_kind::mark)
      continue;
    if (const auto dropped = child_marks::number_after(x.name, child_marks::dropped);
        dropped != 0 && dropped <= all->count)
      drop_child(id, steps_.at(id, dropped).record.child);
    else if (has_completed && x.name.starts_with(child_marks::earlier) && child_marks::is_of_map(x.name) &&
             steps_.find(id, step_kind::child, x.name.substr(child_marks::earlier.size())) == nullptr)
      drop_child(id, x.child);
  }
}

// A task that an operator has retried meanwhile stays as it is while it runs.
void task_resumption::drop_child(const task_id& parent, const task_id& child) {
  for (std::vector<task_id> open{child}; !open.empty();) {
    auto* first = tasks_.lookup(open.back());
    open.pop_back();
    if (first == nullptr)
      continue;
    auto& x = newest_run(*first);
    const auto id = x.spec->id;
    if (x.state.status == task_status::completed || !(is_terminal(x.state.status) || x.state.cancel_requested) ||
        x.spec->further.get(dropped_by))
      continue;
    tasks_.edit_spec(x).further.set(dropped_by, parent);
    for (const auto& earlier : x.spec->further.get(retry_ancestors).value_or(std::vector<task_id>{}))
      if (auto* ancestor = tasks_.lookup(earlier))
        tasks_.edit_spec(*ancestor).further.set(dropped_by, parent);
    const auto* all = steps_.summary(id);
    for (uint32_t number = 1; all != nullptr && number <= all->count; ++number)
      if (const auto& own = steps_.at(id, number).record.child; !own.is_nil())
        open.push_back(own);
  }
}

} // namespace overwatch
