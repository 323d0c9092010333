#include "actors/state/log/command_replies.hpp"
#include "actors/state/steps/task_resumption.hpp"
#include "actors/state/tasks/child_marks.hpp"
#include "actors/state/values/format.hpp"
#include "messages/hold_choices.hpp"
#include "messages/retry_obstacle.hpp"

#include <algorithm>
#include <set>
#include <utility>

/// Which earlier task a child of a retry continues. Work *stands* if it has completed and was not undone. A child
/// cannot get other arguments while work stands that it did with the old ones, unless an operator decides so.
namespace overwatch {

namespace {

// Nothing if no work is in the way of a changed child.
failure needs_choice(const std::string& work, const task_id& parent) {
  if (work.empty())
    return {};
  return {ec::invalid, std::string{retry_needs_choice_field},
          "the child has other arguments than before the retry, and " + work + ": retry task " + to_string(parent) +
            " with `force` to keep what stands and run only the rest with the new arguments, or with `fresh` to "
            "repeat all steps of the child under new idempotency keys. Both apply to every such child, and repeat no "
            "other step"};
}

} // namespace

// -- finding a child ---------------------------------------------------------------

// The place of a child in its map means nothing. A library that writes `child_marks::changed` shows that a name of
// that form belongs to a single call.
child_history task_resumption::history_of_child(const task_spec& parent, const step_write& x) {
  child_history result{parent.further.get(resumed_from).value_or(earlier_runs{})};
  const auto runs = std::exchange(result.runs.ids, {});
  const auto* mark = context_.format >= child_keys_format ? steps_.earlier_child(parent.id, x.name) : nullptr;
  if (mark != nullptr)
    result.runs.ids.push_back(mark->record.child);
  for (const auto& id : runs)
    if (const auto* found = steps_.find(id, step_kind::child, x.name))
      result.runs.ids.push_back(found->record.child);
    else if (const auto* reopened = context_.format >= child_keys_format ? steps_.earlier_child(id, x.name) : nullptr)
      result.runs.ids.push_back(reopened->record.child);
  if (context_.format < child_keys_format || result.runs.ids.empty() || !steps_.is_strict(parent.id))
    return result;
  const auto is_changed =
    mark != nullptr && steps_.find(parent.id, step_kind::mark,
                                   std::string{child_marks::changed} + std::to_string(mark->record.number)) != nullptr;
  result.by_name = is_changed || !child_marks::is_of_map(x.name);
  result.keeps = parent.further.get(strict_retry).value_or(false);
  result.restarts = parent.further.get(restarts_children).value_or(false);
  if (mark != nullptr && !mark->record.note.empty() && !x.note.empty())
    result.has_same_note = mark->record.note == x.note;
  return result;
}

// A task that has started over no longer has the payload that it was submitted with, and goes on with its own.
command_result task_resumption::add_child(const submission& child, const child_history& earlier, applied_entry& out) {
  const auto& ids = earlier.runs.ids;
  const auto found = std::ranges::find_if(ids, [this](const auto& id) { return tasks_.lookup(id); });
  auto* const first = found != ids.end() ? tasks_.lookup(*found) : nullptr;
  if (first == nullptr || first->spec->task_type != child.spec->task_type ||
      !(first->spec->further.get(parent_task) || first->spec->further.get(retry_of)))
    return lifecycle_.add_task(child, false, out);
  const auto is_same = first->spec->further.get(task_generation)
                         ? !earlier.by_name || earlier.has_same_note != false
                         : earlier.has_same_note == true || *tasks_.payload_of(*first) == *child.payload;
  if (!is_same && !earlier.by_name)
    return lifecycle_.add_task(child, false, out);
  auto& newest = newest_run(*first);
  auto& source = source_of(newest);
  const auto id = source.spec->id;
  const auto status = source.state.status;
  const auto has_started_over = source.spec->further.get(task_generation).has_value();
  auto is_changed = !is_same;
  if (earlier.by_name && !has_started_over && &source != first) // it may have the arguments of a still earlier run
    is_changed = *tasks_.payload_of(source) != *(is_same ? tasks_.payload_of(*first) : child.payload);
  // A parent in another partition cancels its children with a delay.
  const auto parent = source.spec->further.get(parent_task);
  const auto goes_on =
    !is_terminal(status) && !source.state.cancel_requested && !(parent && context_.is_remote(*parent));
  auto spec = *child.spec;
  if (is_changed && earlier.keeps && !earlier.restarts) {
    spec.further.set(strict_retry, true);
    spec.further.set(forced_retry, true);
  } else if (is_changed) {
    const auto work = goes_on || has_started_over ? "task " + to_string(id) + " has gone on with the old ones"
                                                  : describe_lasting_work(id, false);
    if (!work.empty() && earlier.restarts)
      return restart_child(newest, std::move(spec), out, child.payload);
    if (auto fault = needs_choice(work, spec.further.get(parent_task).value_or(task_id{})))
      return refused(spec.id, std::move(fault));
  }
  const auto payload = is_changed && !has_started_over ? child.payload : nullptr;
  const auto* all = context_.format >= settlement_format ? steps_.summary(id) : nullptr;
  if (all != nullptr && all->settlement.undone_with_parent) { // it runs again, and reuses its own standing children
    spec.further.set(resumed_from, {{id}, true});
    if (context_.format >= entity_format)
      return resume_child(newest, std::move(spec), out, payload);
    lifecycle_.release_unique_key(*source.spec);
    return lifecycle_.add_task({std::make_shared<const task_spec>(std::move(spec)), child.payload}, false, out);
  }
  if (first->state.status == task_status::completed && earlier.runs.rolled_back && !is_changed &&
      (all == nullptr || !steps_.leaves_undos(id)))
    return repeat_child(id, child, out);
  if (status == task_status::completed || goes_on)
    return accepted(id, status, true);
  return resume_child(newest, std::move(spec), out, payload);
}

// What the child did may depend on an undone step of its parent, but was not undone itself.
command_result task_resumption::repeat_child(const task_id& earlier, const submission& child, applied_entry& out) {
  if (context_.format < step_keys_format || steps_.summary(earlier) == nullptr)
    return lifecycle_.add_task(child, false, out);
  auto spec = std::make_shared<task_spec>(*child.spec);
  spec->further.set(resumed_from, {{earlier}, true});
  auto added = lifecycle_.add_task({std::move(spec), child.payload}, false, out);
  if (!added.error && !added.existing)
    repeat_with_keys(earlier, *tasks_.lookup(added.id));
  return added;
}

command_result task_resumption::resume_child(task_entry& newest, task_spec spec, applied_entry& out,
                                             std::shared_ptr<const std::string> payload) {
  const auto id = newest.spec->id;
  const auto* parent = tasks_.lookup(spec.further.get(parent_task).value_or(task_id{}));
  const auto force = spec.further.get(forced_retry) || (parent != nullptr && parent->spec->further.get(forced_retry));
  if (auto obstacle = is_settled(newest) ? why_not_resumable(id, force) : std::string{}; !obstacle.empty())
    return refused(id, {ec::invalid, "", std::move(obstacle)});
  if (force)
    spec.further.set(forced_retry, true);
  lifecycle_.release_unique_key(*newest.spec);
  return add_retry(newest, std::move(spec), true, out, std::move(payload));
}

// The new child waits until the old one has ended and is rolled back, so that no undo reverts its work.
command_result task_resumption::restart_child(task_entry& newest, task_spec spec, applied_entry& out,
                                              std::shared_ptr<const std::string> payload) {
  const auto parent = spec.further.get(parent_task).value_or(task_id{});
  lifecycle_.release_unique_key(*newest.spec);
  auto added = add_retry(newest, std::move(spec), false, out, std::move(payload));
  if (!added.error && !is_terminal(newest.state.status))
    lifecycle_.cancel(newest, "its parent task " + to_string(parent) + " has started it afresh", out);
  return added;
}

// -- work that stands --------------------------------------------------------------

// A retry that waits has no steps yet.
task_entry& task_resumption::holder_of_steps(task_entry& first) {
  for (auto* x = &newest_run(first);;) {
    const auto* all = steps_.summary(x->spec->id);
    auto* awaited = all != nullptr && !all->waits_to_resume.is_nil() ? tasks_.lookup(all->waits_to_resume) : nullptr;
    if (awaited == nullptr)
      return source_of(*x);
    x = awaited;
  }
}

// Names the first work of the task or a descendant that stands, or with `with_doubt` may stand. Empty if there is none.
// Work whose undo is yet to run does not count.
std::string task_resumption::describe_lasting_work(const task_id& id, bool with_doubt) {
  std::set<task_id> seen;
  for (std::vector<std::pair<task_id, bool>> open{{id, false}}; !open.empty();) {
    const auto [next, follows_parent] = open.back();
    open.pop_back();
    auto* found = tasks_.lookup(next);
    if (found == nullptr && with_doubt && context_.is_remote(next))
      return "the steps of task " + to_string(next) + " are in another partition, and may have had an effect";
    const auto* x = found != nullptr ? &holder_of_steps(*found) : nullptr;
    if (x == nullptr || !seen.insert(x->spec->id).second)
      continue;
    const auto subject = "task " + to_string(x->spec->id);
    if (has_standing_result(*x) && !follows_parent)
      return subject + " has completed and was not undone";
    if (with_doubt && (!is_terminal(x->state.status) || steps_.has_open_doubt(x->spec->id, newest_interruption(*x))))
      return subject + " was cut off or is still running, and may have had an effect";
    const auto is_being_undone = follows_parent || !is_settled(*x);
    if (auto step = describe_lasting_step(*x, is_being_undone, with_doubt); !step.empty())
      return subject + " has " + step;
    const auto* all = steps_.summary(x->spec->id);
    for (auto number = all != nullptr ? all->count : 0; number > 0; --number)
      if (const auto& step = steps_.at(x->spec->id, number).record; !step.child.is_nil())
        open.emplace_back(step.child, is_being_undone && !step.undo.empty());
  }
  return {};
}

std::string task_resumption::describe_lasting_step(const task_entry& x, bool is_being_undone, bool with_doubt) {
  const auto& id = x.spec->id;
  const auto* all = steps_.summary(id);
  const auto interruption = with_doubt ? newest_interruption(x) : 0;
  for (uint32_t number = 1; all != nullptr && number <= all->count; ++number) {
    const auto& step = steps_.at(id, number);
    const auto& record = step.record;
    if (record.deferred || (record.undone_at && !record.undo_skipped) || (is_being_undone && !record.undo.empty()))
      continue;
    const auto is_run = record.kind == step_kind::run;
    if ((is_run || record.kind == step_kind::child) && record.status == step_status::completed)
      return "completed its step \"" + record.name + "\", which was not undone";
    if (with_doubt && (is_run ? !steps_.is_refused(id, step, interruption)
                              : step.earlier_doubt && steps_.find(id, step_kind::run, record.name) == nullptr))
      return "begun its step \"" + record.name + "\", which may have had its effect";
  }
  return with_doubt && all != nullptr && all->keys_in_doubt ? "an earlier run that may have had an effect" : "";
}

// -- holding the parent ------------------------------------------------------------

// The retry of a child was created before its source had ended, and the source is settled now.
failure task_resumption::check_new_arguments(const task_entry& retry, const task_entry& source) {
  const auto& fields = retry.spec->further;
  if (context_.format < child_keys_format || fields.get(strict_retry) == true ||
      !fields.get(retry_of).value_or(retry_source{}).keep_steps || source.spec->further.get(task_generation) ||
      *tasks_.payload_of(retry) == *tasks_.payload_of(source))
    return {};
  return needs_choice(describe_lasting_work(source.spec->id, false), fields.get(parent_task).value_or(task_id{}));
}

bool task_resumption::wake_parent_of(const task_entry& child, applied_entry& out) {
  auto* parent = tasks_.lookup(child.spec->further.get(parent_task).value_or(task_id{}));
  if (parent == nullptr || is_terminal(child.state.status) || is_terminal(parent->state.status) ||
      !steps_.wake_for_child(parent->spec->id, child.spec->id))
    return false;
  lifecycle_.update_suspension(*parent, out);
  return true;
}

// The retry of a child that waits although its source is settled waits for the choice of an operator.
failure task_resumption::check_awaited_child(const task_spec& parent, const task_id& child, applied_entry& out) {
  const auto* all = steps_.summary(child);
  auto* source = all != nullptr && !all->waits_to_resume.is_nil() ? tasks_.lookup(all->waits_to_resume) : nullptr;
  if (source == nullptr || !is_settled(*source))
    return {};
  auto& retry = *tasks_.lookup(child);
  if (parent.further.get(restarts_children) == true && check_new_arguments(retry, source_of(*source))) {
    tasks_.edit_spec(retry).further.set(retry_of, {source->spec->id, false});
  } else if (parent.further.get(strict_retry) == true) {
    auto& fields = tasks_.edit_spec(retry).further;
    fields.set(strict_retry, true);
    fields.set(forced_retry, true);
  }
  if (auto fault = check_new_arguments(retry, source_of(*source)))
    return fault;
  release_retry_of(source->spec->id, out);
  return {};
}

// A call whose record was not taken over is checked when its child is added.
failure task_resumption::check_earlier_child(task_entry& task, const step_write& x, const stored_step* known,
                                             applied_entry& out) {
  const auto& parent = *task.spec;
  if (context_.format < child_keys_format || !(parent.further.get(resumed_from) || parent.further.get(strict_retry)))
    return {};
  if (x.kind == step_kind::child && x.await && known != nullptr && known->record.status == step_status::waiting)
    return check_awaited_child(parent, known->record.child, out);
  if (x.kind != step_kind::mark || known != nullptr || !parent.further.get(strict_retry))
    return {};
  const auto dropped = child_marks::number_after(x.name, child_marks::dropped);
  const auto number = dropped != 0 ? dropped : child_marks::number_after(x.name, child_marks::changed);
  const auto restarts = dropped == 0 && parent.further.get(restarts_children) == true;
  if (!restarts && parent.further.get(dropped != 0 ? may_drop_children : strict_retry) == true)
    return {};
  const auto work = describe_obstacle(parent.id, number, dropped != 0);
  if (work.empty())
    return {};
  const auto& step = steps_.at(parent.id, number).record;
  const auto name = step.kind == step_kind::child ? step.name : step.name.substr(child_marks::earlier.size());
  auto fault = needs_choice(work, parent.id);
  if (dropped != 0) { // `hold_for_choice` adds the advice
    fault.message = "its map drops this child and adds others, and " + work;
    tasks_.edit_spec(task).further.set(may_drop_children, false);
  } else if (restarts) { // the attempt has read the record, and would use its result
    fault.message = "the changed child starts afresh, so the handler is replayed";
    steps_.reopen_child(parent.id, number, task.state.fence.attempt);
    tasks_.edit_spec(task).further.set(outdated_attempt, task.state.fence.attempt);
  }
  fault.message.insert(0, "step \"" + name + "\": ");
  return fault;
}

// The work that is in the way if the child of this record is changed or dropped. Empty if there is none.
std::string task_resumption::describe_obstacle(const task_id& parent, uint32_t number, bool is_dropped) {
  const auto* all = steps_.summary(parent);
  if (number == 0 || all == nullptr || number > all->count)
    return {};
  const auto& step = steps_.at(parent, number).record;
  const auto is_kept = step.kind == step_kind::child;
  if (step.child.is_nil() || (!is_kept && !is_dropped))
    return {};
  if (is_kept && step.status == step_status::completed)
    return "task " + to_string(step.child) + " has completed and was not undone";
  return describe_lasting_work(step.child, is_dropped);
}

} // namespace overwatch
