#include "actors/state/steps/task_resumption.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/format.hpp"
#include "messages/required_gates.hpp"
#include "messages/retry.hpp"
#include "messages/task_history.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// Older tasks of a chain keep their link to a retry that has failed; a request for them follows the links.
constexpr size_t max_retry_ancestors = 16;

void prepend_ancestor(std::vector<task_id>& ancestors, const task_id& id) {
  ancestors.insert(ancestors.begin(), id);
  if (ancestors.size() > max_retry_ancestors) // the first task stays: clients that repeat a request name that one
    ancestors.erase(ancestors.end() - 2);
}

// Whether the attempt may have ended while a step was running.
bool is_interruption(const attempt_record& x) {
  if (x.next != task_status::queued && x.next != task_status::cancelled)
    return x.error.kind != violation::none && x.error.kind != violation::exception;
  return hand_back_of(true, x.error.message) == hand_back::release;
}

// What a child has concluded from other arguments does not hold for its new ones: its waits, its final errors, and
// signals such as an approval. It keeps them only if an operator has chosen to keep what stands.
bool starts_over_with(const task_table& tasks, const task_entry& source, const task_spec& retry,
                      const std::string& payload) {
  return retry.further.get(strict_retry) != true && !source.spec->further.get(task_generation) &&
         payload != *tasks.payload_of(source);
}

// Before `child_keys_format`: whether any attempt may have.
bool has_interrupted_attempt(const task_table& tasks, const task_entry& x) {
  if (x.state.status != task_status::failed || x.state.error.kind != violation::exception ||
      x.state.fence.attempt > task_history::max_entries)
    return x.state.fence.attempt > 0;
  const auto history = tasks.history_of(x);
  return history && std::any_of(history->attempts.begin(), history->attempts.end(), [](const auto& attempt) {
           return attempt->next == task_status::queued ||
                  (attempt->error.kind != violation::none && attempt->error.kind != violation::exception);
         });
}

// A completed task keeps the undos of its steps, but only a parent or a failed cleanup leaves it with work to do.
bool owes_nothing(task_table& tasks, step_table& steps, const task_id& id) {
  const auto& settlement = steps.summary(id)->settlement;
  return tasks.lookup(id)->state.status == task_status::completed && !settlement.undone_with_parent &&
         !settlement.failed;
}

} // namespace

// Those of the task, or else of the first descendant that its retry would resume.
std::string task_resumption::describe_stale_steps(const task_id& id) {
  for (std::vector<task_id> open{id}; !open.empty();) {
    const auto next = open.back();
    open.pop_back();
    if (auto stale = steps_.describe_stale_steps(next); !stale.empty())
      return stale;
    const auto* all = steps_.summary(next);
    for (uint32_t number = 1; all != nullptr && number <= all->count; ++number) {
      const auto& x = steps_.at(next, number).record;
      const auto runs_again =
        x.kind == step_kind::child && (x.undone_at || (x.status != step_status::completed && x.is_final != true));
      auto* child = runs_again ? tasks_.lookup(x.child) : nullptr;
      if (child != nullptr && child->spec->further.get(parent_task) == next && !child->spec->further.get(retried_by) &&
          is_settled(*child))
        open.push_back(source_of(*child).spec->id);
    }
  }
  return {};
}

std::string task_resumption::why_not_resumable(const task_id& newest, bool force) {
  auto* task = tasks_.lookup(newest);
  const auto id = task != nullptr ? source_of(*task).spec->id : newest;
  if (!force && context_.format < entity_format && steps_.has_cleaned_up_kept_step(id))
    return "a cleanup of task " + to_string(id) + " has run, and may have removed what its earlier steps created: " +
           "retry that task with `fresh` to start over, or with `force` to keep those steps";
  if (steps_.is_partly_undone(id) && (context_.format < step_keys_format || !owes_nothing(tasks_, steps_, id))) {
    const auto& all = *steps_.summary(id);
    const auto& child = all.settlement.awaited_child;
    return "the rollback of task " + to_string(id) + " has not undone " + steps_.owed_names(id) + ": retry " +
           (child.is_nil() ? "task " + to_string(all.rollback_task) : "the rollback of task " + to_string(child)) +
           " first, or retry with `fresh` to start over";
  }
  const auto stale = !force && context_.format >= entity_format ? describe_stale_steps(id) : std::string{};
  if (stale.empty())
    return {};
  return stale + ": retry task " + to_string(id) +
         " with `force` to keep those steps, or with `fresh` to run them again with new idempotency keys";
}

// Until a task is settled, its steps can still change.
bool task_resumption::is_settled(const task_entry& x) {
  const auto* all = steps_.summary(x.spec->id);
  if (!is_terminal(x.state.status) || all == nullptr)
    return is_terminal(x.state.status);
  return all->waits_to_resume.is_nil() && !is_settling(*x.spec) &&
         (x.state.rollback != rollback_status::running || all->rollback_task.is_nil());
}

bool task_resumption::has_standing_result(const task_entry& x) {
  const auto* all = steps_.summary(x.spec->id);
  return x.state.status == task_status::completed && (all == nullptr || !all->settlement.undone_with_parent);
}

task_entry& task_resumption::newest_run(task_entry& x) {
  auto* newest = &x;
  while (newest->state.status != task_status::completed) {
    const auto link = newest->spec->further.get(retried_by);
    auto* next = link ? tasks_.lookup(link->id) : nullptr;
    if (next == nullptr)
      break;
    newest = next;
  }
  return *newest;
}

// A retry that has ended without taking over the steps of its original still has its own scope, and no step. It knows
// nothing of their keys, and neither does a retry that has taken over from it.
task_entry& task_resumption::source_of(task_entry& newest) {
  auto* source = &newest;
  for (auto* x = source; x != nullptr && context_.format >= child_keys_format;) {
    const auto id = x->spec->id;
    const auto of = x->state.fence.attempt == 0 ? x->spec->further.get(retry_of) : std::nullopt;
    const auto* all = of && of->keep_steps && x->state.status != task_status::completed ? steps_.summary(id) : nullptr;
    if (all == nullptr || !is_settled(*x) || steps_.has_steps(id))
      break;
    x = tasks_.lookup(of->id);
    if (x != nullptr && all->scope == id)
      source = x;
  }
  return *source;
}

// The history has only the newest attempts. One that got as far as a suspension has repeated any interrupted step.
uint32_t task_resumption::newest_interruption(const task_entry& x) {
  const auto history = tasks_.history_of(x);
  if (!history || history->attempts.empty())
    return is_terminal(x.state.status) && is_interruption(newest_attempt(x.state)) ? x.state.fence.attempt : 0;
  const auto unknown = history->attempts.front()->attempt - 1;
  auto newest = unknown;
  for (const auto& attempt : history->attempts)
    if (is_interruption(*attempt))
      newest = attempt->attempt;
    else if (newest == unknown && attempt->next == task_status::pending && attempt->error.kind == violation::none)
      newest = 0;
  return newest;
}

// A first attempt can only have inherited doubt.
void task_resumption::note_step(const task_entry& x) {
  const auto attempt = x.state.fence.attempt;
  const auto* all = context_.format >= child_keys_format ? steps_.summary(x.spec->id) : nullptr;
  if (context_.format < child_keys_format || (all != nullptr && all->running_attempt == attempt))
    return;
  if (attempt > 1 || (all != nullptr && all->inherits_doubt))
    steps_.begin_running(x.spec->id, attempt, newest_interruption(x));
}

// -- retries ---------------------------------------------------------------------

command_result task_resumption::add_retry(task_entry& newest, task_spec spec, bool keep_steps, applied_entry& out,
                                          std::shared_ptr<const std::string> payload) {
  auto& source = keep_steps ? source_of(newest) : newest;
  const auto source_id = source.spec->id;
  const auto newest_id = newest.spec->id;
  std::vector<task_id> ancestors;
  if (newest.state.status != task_status::completed)
    ancestors = newest.spec->further.get(retry_ancestors).value_or(ancestors);
  prepend_ancestor(ancestors, newest_id);
  spec.further.set(retry_of, {source_id, keep_steps});
  spec.further.set(retry_ancestors, ancestors);
  if (context_.format >= type_rules_format && newest.spec->further.get(checks_gates) == false)
    spec.further.set(checks_gates, false);
  if (auto generation = source.spec->further.get(task_generation); generation && (keep_steps || !payload))
    spec.further.set(task_generation, *generation);
  const auto waits = (keep_steps || payload) && context_.format >= replay_format && !is_settled(source);
  const auto starts_over = payload && starts_over_with(tasks_, source, spec, *payload);
  if (!payload)
    payload = tasks_.payload_of(source);
  auto result =
    lifecycle_.add_task({std::make_shared<const task_spec>(std::move(spec)), std::move(payload)}, false, out, waits);
  if (result.error || result.existing)
    return result;
  if (keep_steps && (waits || source_id != newest_id) && !starts_over)
    steps_.copy_signals(newest_id, result.id); // now, so that they stay in front of new ones
  if (waits)
    steps_.link_resumption(source_id, result.id, true);
  else if (keep_steps)
    take_over(source, *tasks_.lookup(result.id), source_id == newest_id);
  for (const auto& id : ancestors)
    if (auto* ancestor = tasks_.lookup(id); ancestor != nullptr && (waits || is_terminal(ancestor->state.status))) {
      auto superseded = ancestor->spec->further.get(retried_by).value_or(retry_link{}).superseded;
      tasks_.edit_spec(*ancestor).further.set(retried_by, {result.id, task_status::pending, superseded});
    }
  return result;
}

void task_resumption::take_over(task_entry& source, task_entry& retry, bool with_signals) {
  const auto source_id = source.spec->id;
  const auto has_steps = steps_.summary(source_id) != nullptr;
  const auto starts_over =
    context_.format >= child_keys_format && starts_over_with(tasks_, source, *retry.spec, *tasks_.payload_of(retry));
  const auto undone = steps_.copy_finished(source_id, retry.spec->id, with_signals && !starts_over, starts_over);
  if (context_.format >= child_keys_format)
    steps_.pass_on_keys(source_id, retry.spec->id, newest_interruption(source));
  else if (context_.format >= step_keys_format)
    steps_.pass_on_keys(source_id, retry.spec->id, has_interrupted_attempt(tasks_, source) ? 1 : 0);
  pass_on_children(source, retry);
  if (context_.format >= entity_format && source.spec->further.get(may_owe)) // the spec of a child is not a copy
    tasks_.edit_spec(retry).further.set(may_owe, true);
  if (source.spec->further.get(unsettled))
    tasks_.edit_spec(source).further.take(unsettled);
  if (context_.format < replay_format || !has_steps || source.state.status == task_status::completed)
    return;
  auto runs = source.spec->further.get(resumed_from).value_or(earlier_runs{});
  prepend_ancestor(runs.ids, source_id);
  runs.rolled_back = runs.rolled_back || undone;
  tasks_.edit_spec(retry).further.set(resumed_from, runs);
}

void task_resumption::pass_on_children(const task_entry& source, task_entry& retry) {
  if (context_.format < child_keys_format)
    return;
  auto runs = source.spec->further.get(resumed_from).value_or(earlier_runs{}).ids;
  runs.insert(runs.begin(), source.spec->id);
  const auto keeps = retry.spec->further.get(strict_retry);
  if (steps_.pass_on_children(runs, retry.spec->id))
    tasks_.edit_spec(retry).further.set(strict_retry, keeps.value_or(false));
  else if (keeps)
    tasks_.edit_spec(retry).further.take(strict_retry);
}

void task_resumption::repeat_with_keys(const task_id& earlier, task_entry& x) {
  if (!x.spec->further.get(resumed_from))
    tasks_.edit_spec(x).further.set(resumed_from, {{earlier}, true});
  steps_.repeat_with_keys(earlier, x.spec->id);
  pass_on_children(*tasks_.lookup(earlier), x);
}

void task_resumption::release_retry_of(const task_id& id, applied_entry& out) {
  const auto* own = context_.format >= child_keys_format ? steps_.summary(id) : nullptr;
  const auto has_waited = own != nullptr && !own->waits_to_resume.is_nil(); // perhaps for its parent to be forced
  for (auto* ended = tasks_.lookup(has_waited ? own->waits_to_resume : id); ended != nullptr && is_settled(*ended);) {
    const auto ended_id = ended->spec->id;
    const auto* all = steps_.summary(ended_id);
    auto* retry = all != nullptr && !all->resumed_by.is_nil() ? tasks_.lookup(all->resumed_by) : nullptr;
    if (retry == nullptr)
      return;
    auto& source = source_of(*ended);
    const auto source_id = source.spec->id;
    auto obstacle = check_new_arguments(*retry, source).message;
    if (!obstacle.empty() && wake_parent_of(*retry, out)) // its next wait holds the parent
      return;
    steps_.link_resumption(ended_id, retry->spec->id, false);
    const auto keeps_steps = retry->spec->further.get(retry_of).value_or(retry_source{}).keep_steps;
    const auto is_done = keeps_steps && obstacle.empty() &&
                         (context_.format >= child_keys_format ? has_standing_result(source)
                                                               : source.state.status == task_status::completed);
    if (keeps_steps && obstacle.empty())
      obstacle = why_not_resumable(source_id, is_done || retry->spec->further.get(forced_retry).has_value());
    const auto can_resume = obstacle.empty();
    if (keeps_steps && can_resume)
      take_over(source, *retry, false);
    if (is_terminal(retry->state.status)) { // it was cancelled meanwhile, and its own retry may wait for it
      ended = retry;
      continue;
    }
    if (is_done)
      lifecycle_.complete_with(*retry, source_id, tasks_.result_of(source), out);
    else if (can_resume)
      lifecycle_.settle_parent_of(*retry, ended_id, task_status::completed, out);
    else
      lifecycle_.fail(*retry, violation::dependency, std::move(obstacle), out);
    return;
  }
}

// -- retention -------------------------------------------------------------------

bool task_resumption::is_linked(const task_id& id) {
  const auto* all = steps_.summary(id);
  return all != nullptr && (!all->waits_to_resume.is_nil() || !all->resumed_by.is_nil());
}

bool task_resumption::may_be_resumed(const task_entry& x) {
  const auto& fields = x.spec->further;
  if (x.state.status == task_status::completed) { // as the repair of a child
    const auto ancestors = fields.get(retry_ancestors).value_or(std::vector<task_id>{});
    return std::ranges::any_of(ancestors, [this](const task_id& id) {
      const auto ancestor = tasks_.peek(id);
      return ancestor && ancestor->state.status != task_status::completed && ancestor->spec->further.get(parent_task);
    });
  }
  const auto link = fields.get(retried_by);
  const auto has_steps = steps_.summary(x.spec->id) != nullptr;
  if (has_steps && link && link->status != task_status::completed && tasks_.peek(link->id))
    return true;
  const auto parent_id = has_steps || link ? fields.get(parent_task) : std::nullopt;
  const auto parent = parent_id ? tasks_.peek(*parent_id) : std::nullopt;
  if (!parent || parent->state.status == task_status::completed)
    return false;
  return is_terminal(parent->state.status) || is_held(*parent->spec) ||
         !parent->spec->further.get(task_generation); // a loop may never end
}

} // namespace overwatch
