#include "actors/state/steps/task_resumption.hpp"

#include "actors/state/log/command_replies.hpp"
#include "actors/state/values/format.hpp"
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

// A task that has started over no longer has the payload that it was submitted with.
bool is_same_child(const task_table& tasks, const task_entry& earlier, const submission& child) {
  const auto& spec = *earlier.spec;
  return spec.task_type == child.spec->task_type && (spec.further.get(parent_task) || spec.further.get(retry_of)) &&
         (spec.further.get(task_generation) || *tasks.payload_of(earlier) == *child.payload);
}

// Whether an attempt may have ended while a step was running.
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
      const auto* child = runs_again ? tasks_.lookup(x.child) : nullptr;
      if (child != nullptr && child->spec->further.get(parent_task) == next && !child->spec->further.get(retried_by) &&
          is_settled(*child))
        open.push_back(x.child);
    }
  }
  return {};
}

std::string task_resumption::why_not_resumable(const task_id& id, bool force) {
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

command_result task_resumption::add_retry(task_entry& source, task_spec spec, bool keep_steps, applied_entry& out) {
  const auto source_id = source.spec->id;
  std::vector<task_id> ancestors;
  if (source.state.status != task_status::completed)
    ancestors = source.spec->further.get(retry_ancestors).value_or(ancestors);
  prepend_ancestor(ancestors, source_id);
  spec.further.set(retry_of, {source_id, keep_steps});
  spec.further.set(retry_ancestors, ancestors);
  if (auto generation = source.spec->further.get(task_generation))
    spec.further.set(task_generation, *generation);
  const auto waits = keep_steps && context_.format >= replay_format && !is_settled(source);
  auto result = lifecycle_.add_task({std::make_shared<const task_spec>(std::move(spec)), tasks_.payload_of(source)},
                                    false, out, waits);
  if (result.error || result.existing)
    return result;
  if (waits) {
    steps_.copy_signals(source_id, result.id); // now, so that they stay in front of new ones
    steps_.link_resumption(source_id, result.id, true);
  } else if (keep_steps) {
    take_over(source, *tasks_.lookup(result.id), true);
  }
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
  const auto undone = steps_.copy_finished(source_id, retry.spec->id, with_signals);
  if (context_.format >= step_keys_format)
    steps_.pass_on_keys(source_id, retry.spec->id, has_interrupted_attempt(tasks_, source));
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

void task_resumption::release_retry_of(const task_id& id, applied_entry& out) {
  for (auto* source = tasks_.lookup(id); source != nullptr && is_settled(*source);) {
    const auto source_id = source->spec->id;
    const auto* all = steps_.summary(source_id);
    auto* retry = all != nullptr && !all->resumed_by.is_nil() ? tasks_.lookup(all->resumed_by) : nullptr;
    if (retry == nullptr)
      return;
    steps_.link_resumption(source_id, retry->spec->id, false);
    auto obstacle = why_not_resumable(source_id, source->state.status == task_status::completed ||
                                                   retry->spec->further.get(forced_retry).has_value());
    const auto can_resume = obstacle.empty();
    if (can_resume)
      take_over(*source, *retry, false);
    if (is_terminal(retry->state.status)) { // it was cancelled meanwhile, and its own retry may wait for it
      source = retry;
      continue;
    }
    if (source->state.status == task_status::completed)
      lifecycle_.complete_with(*retry, source_id, tasks_.result_of(*source), out);
    else if (can_resume)
      lifecycle_.settle_parent_of(*retry, source_id, task_status::completed, out);
    else
      lifecycle_.fail(*retry, violation::dependency, std::move(obstacle), out);
    return;
  }
}

// -- children --------------------------------------------------------------------

earlier_runs task_resumption::earlier_children_of(const task_spec& parent, const std::string& step) {
  auto runs = parent.further.get(resumed_from).value_or(earlier_runs{});
  for (const auto& id : std::exchange(runs.ids, {}))
    if (const auto* found = steps_.find(id, step_kind::child, step))
      runs.ids.push_back(found->record.child);
  return runs;
}

command_result task_resumption::add_child(const submission& child, const earlier_runs& earlier, applied_entry& out) {
  const auto newest = std::find_if(earlier.ids.begin(), earlier.ids.end(),
                                   [this](const task_id& id) { return tasks_.lookup(id) != nullptr; });
  auto* const first = newest != earlier.ids.end() ? tasks_.lookup(*newest) : nullptr;
  if (first == nullptr || !is_same_child(tasks_, *first, child))
    return lifecycle_.add_task(child, false, out);
  auto* source = first;
  while (source->state.status != task_status::completed) {
    const auto link = source->spec->further.get(retried_by);
    auto* next = link ? tasks_.lookup(link->id) : nullptr;
    if (next == nullptr)
      break;
    source = next;
  }
  const auto id = source->spec->id;
  const auto status = source->state.status;
  const auto* all = context_.format >= settlement_format ? steps_.summary(id) : nullptr;
  if (all != nullptr && all->settlement.undone_with_parent) { // it runs again, and reuses its own standing children
    auto spec = *child.spec;
    spec.further.set(resumed_from, {{id}, true});
    if (context_.format >= entity_format)
      return resume_child(*source, std::move(spec), out);
    lifecycle_.release_unique_key(*source->spec);
    return lifecycle_.add_task({std::make_shared<const task_spec>(std::move(spec)), child.payload}, false, out);
  }
  if (first->state.status == task_status::completed && earlier.rolled_back &&
      (all == nullptr || !steps_.leaves_undos(id)))
    return repeat_child(id, child, out);
  // A parent in another partition cancels its children with a delay.
  const auto parent = source->spec->further.get(parent_task);
  const auto goes_on =
    !is_terminal(status) && !source->state.cancel_requested && !(parent && context_.is_remote(*parent));
  if (status == task_status::completed || goes_on)
    return accepted(id, status, true);
  return resume_child(*source, *child.spec, out);
}

// What the child did may depend on an undone step of its parent, but was not undone itself.
command_result task_resumption::repeat_child(const task_id& earlier, const submission& child, applied_entry& out) {
  if (context_.format < step_keys_format || steps_.summary(earlier) == nullptr)
    return lifecycle_.add_task(child, false, out);
  auto spec = std::make_shared<task_spec>(*child.spec);
  spec->further.set(resumed_from, {{earlier}, true});
  auto added = lifecycle_.add_task({std::move(spec), child.payload}, false, out);
  if (!added.error && !added.existing)
    steps_.repeat_with_keys(earlier, added.id);
  return added;
}

command_result task_resumption::resume_child(task_entry& source, task_spec spec, applied_entry& out) {
  const auto id = source.spec->id;
  const auto* parent = tasks_.lookup(spec.further.get(parent_task).value_or(task_id{}));
  const auto force = parent != nullptr && parent->spec->further.get(forced_retry);
  if (auto obstacle = is_settled(source) ? why_not_resumable(id, force) : std::string{}; !obstacle.empty())
    return refused(id, {ec::invalid, "", std::move(obstacle)});
  if (force)
    spec.further.set(forced_retry, true);
  lifecycle_.release_unique_key(*source.spec);
  return add_retry(source, std::move(spec), true, out);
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
    return std::any_of(ancestors.begin(), ancestors.end(), [this](const task_id& id) {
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
  return is_terminal(parent->state.status) || !parent->spec->further.get(task_generation); // a loop may never end
}

} // namespace overwatch
