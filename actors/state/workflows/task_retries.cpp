#include "actors/state/workflows/task_retries.hpp"

#include "actors/state/documents/run_retry.hpp"
#include "actors/state/log/command_replies.hpp"
#include "messages/compensation.hpp"
#include "messages/hold_choices.hpp"

#include <algorithm>
#include <functional>
#include <unordered_map>
#include <utility>

namespace overwatch {

namespace {

bool prevents_retry(const retry_link& link, task_status original, retry_mode mode) {
  if (link.status == task_status::completed)
    return mode == retry_mode::bulk || original != task_status::completed;
  return !is_terminal(link.status);
}

// Its compensating task has undone all its steps and children.
bool is_reverted(const task_entry& x) {
  return x.state.status == task_status::completed && x.state.rollback == rollback_status::done &&
         x.spec->further.get(compensated_by);
}

// True for a task of a workflow that has failed, was cancelled, or has completed and was rolled back.
bool needs_rerun(const workflow_member& x) {
  return is_terminal(x.status) && (x.status != task_status::completed || x.rollback != rollback_status::none);
}

// Which tasks of a workflow a retry reruns, by position. `tasks` lists parents first.
//
// With a nil `only`: all that need it. Otherwise that task, and the tasks before it that keep it from running. In both
// cases also the finished tasks after those, unless another failure would keep them from running. `runs_anyway` is
// true for a task that does not require its parents to complete.
std::vector<bool> tasks_to_rerun(const std::vector<workflow_member>& tasks, const task_id& only,
                                 const std::function<bool(const workflow_member&)>& runs_anyway) {
  std::unordered_map<std::string_view, size_t> places;
  std::vector<bool> rerun(tasks.size());
  for (size_t i = 0; i < tasks.size(); ++i) {
    places.emplace(tasks[i].name, i);
    rerun[i] = only.is_nil() ? needs_rerun(tasks[i]) : tasks[i].id == only;
  }
  auto is_rerun = [&](const std::string& name) -> bool { return rerun[places.at(name)]; };
  auto blocks = [&](const std::string& name) { return !is_rerun(name) && needs_rerun(tasks[places.at(name)]); };
  auto is_blocked = [&](const workflow_member& x) {
    return std::ranges::any_of(x.depends_on, blocks) && !runs_anyway(x);
  };
  for (auto i = tasks.size(); i-- > 0;)
    if (rerun[i] && is_blocked(tasks[i]))
      for (const auto& parent : tasks[i].depends_on)
        if (blocks(parent))
          rerun[places.at(parent)] = true;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& parents = tasks[i].depends_on;
    if (!rerun[i] && is_terminal(tasks[i].status) && std::ranges::any_of(parents, is_rerun))
      rerun[i] = !is_blocked(tasks[i]);
  }
  return rerun;
}

failure cannot_rerun(const workflow_record& record, const std::string& why, std::string_view field = "/status") {
  return {ec::conflict, std::string{field}, "workflow " + to_string(record.id) + " cannot be retried: " + why};
}

std::string why_outdated(const task_spec& x, const task_id& newer) {
  return "task " + to_string(newer) + " is a newer version of the unique key " + x.unique_key +
         ": retry that task, or use force to run the older one regardless";
}

failure check_rollbacks(const workflow_record& record, retry_mode mode) {
  if (record.compensation == compensation_status::running ||
      (record.compensation == compensation_status::ready && !record.failed_task.empty()))
    return cannot_rerun(record, "its compensation has not ended; try again when it has");
  for (const auto& member : record.tasks) {
    if (member.status != task_status::completed)
      continue;
    if (member.rollback == rollback_status::running)
      return cannot_rerun(record, "task " + member.name + " is being rolled back; try again when that has ended");
    if (member.rollback == rollback_status::failed && mode != retry_mode::force)
      return cannot_rerun(record, "task " + member.name +
                                    " could not be undone. Retry its compensating task or its rollback first, or use "
                                    "force to run it again regardless");
  }
  return {};
}

} // namespace

// -- tasks ---------------------------------------------------------------------

command_result task_retries::run(const retry_command& x, applied_entry& out) {
  auto* source = tasks_.lookup(x.id);
  if (source == nullptr)
    return refused(x.id, no_such_task(x.id));
  if (!is_terminal(source->state.status))
    return refused(x.id, wrong_status(x.id, source->state.status, "only a finished task can be retried"));
  const auto mode = x.options.mode;
  // The newest retry that failed has the most finished steps, so that one is copied.
  while (auto link = source->spec->further.get(retried_by)) {
    auto* next = tasks_.lookup(link->id);
    auto is_new = mode == retry_mode::bulk && source->spec->id == x.id && link->id != x.known_retry;
    // A second retry would repeat the steps of the first under other idempotency keys.
    const auto allows_one = context_.format >= child_keys_format && source->state.status != task_status::completed &&
                            (undos_.has_steps(source->spec->id) || undos_.has_steps(link->id));
    if ((mode != retry_mode::force || allows_one) && (is_new || prevents_retry(*link, source->state.status, mode)))
      return accepted(link->id, next != nullptr ? next->state.status : link->status, true);
    if (next == nullptr || !is_terminal(next->state.status) || next->state.status == task_status::completed)
      break;
    source = next;
  }
  if (const auto parent = source->spec->further.get(dropped_by); parent && mode == retry_mode::bulk)
    return accepted(*parent, source->state.status, true);
  if (auto fault = undos_.check_key_allows_retry(*source))
    return refused(x.id, std::move(fault));
  if (const auto newer = newer_version(*source->spec, mode)) {
    const auto holder = keys_.holder_of(source->spec->unique_key);
    const auto* other = tasks_.lookup(holder.value_or(*newer));
    if (source->spec->workflow.is_nil() && (mode == retry_mode::bulk || (holder && other != nullptr)))
      return accepted(holder.value_or(*newer), other != nullptr ? other->state.status : task_status::completed, true);
    return refused(x.id, {ec::conflict, "/unique_key", why_outdated(*source->spec, *newer)});
  }
  const auto original = source->spec;
  auto* workflow = source->state.status == task_status::completed ? nullptr : workflows_.lookup(original->workflow);
  const auto* member = workflow != nullptr ? member_of(workflow->record, original->id) : nullptr;
  if (member == nullptr)
    return retry_alone(*source, x, out);
  if (auto fault = rerun(*workflow, original->id, x.retry, x.options, out, x.delay))
    return refused(x.id, std::move(fault));
  return accepted(member->id, tasks_.lookup(member->id)->state.status);
}

std::optional<task_id> task_retries::newer_version(const task_spec& x, retry_mode mode) {
  return context_.format >= replacement_format && mode != retry_mode::force ? keys_.versions().newer_than(x)
                                                                            : std::nullopt;
}

void task_retries::pass_on_force(const retry_options& options, task_spec& retry) const {
  if (context_.format >= entity_format && options.mode == retry_mode::force)
    retry.further.set(forced_retry, true);
}

command_result task_retries::retry_alone(task_entry& source, const retry_command& x, applied_entry& out) {
  auto spec = spec_for_retry(*source.spec, context_.now());
  pass_on_force(x.options, spec);
  spec.id = tasks_.unused_id(x.retry);
  spec.origin.id = to_string(x.id);
  if (const auto schedule = schedule_behind(*source.spec); !schedule.empty())
    join_run_group(spec, schedule, documents_);
  if (x.delay.count() > 0)
    spec.scheduled_at = context_.now() + x.delay;
  for (size_t i = 0; i < spec.depends_on.size(); ++i) {
    auto& parent = spec.depends_on[i];
    parent = i < x.parents.size() && !x.parents[i].is_nil() ? x.parents[i] : newest_parent(parent);
  }
  auto step = source.state.status == task_status::completed ? std::nullopt : source.spec->further.get(compensates);
  if (step) {
    spec.workflow = source.spec->workflow;
    spec.further.set(compensates, *step);
  }
  if (auto undone = source.spec->further.get(rollback_of))
    spec.further.set(rollback_of, *undone);
  auto options = x.options;
  options.fresh = options.fresh || (context_.format >= child_keys_format && is_reverted(source));
  for (auto fault : {dependencies_.check_parents(spec), undos_.check_undos_allow_retry(source, options)})
    if (fault)
      return refused(x.id, std::move(fault));
  if (source.state.status != task_status::completed) // with `unique_for`, the original would keep out its own retry
    keys_.release(*source.spec);
  auto result = undos_.resumption().add_retry(source, std::move(spec), !options.fresh, out);
  if (step && !result.error && !result.existing)
    workflows_.begin_compensation(*step, result.id);
  return result;
}

// A retry from before `run_retries_format` does not name its schedule, but the first task of its chain does.
std::string task_retries::schedule_behind(const task_spec& x) {
  if (context_.format < run_retries_format)
    return {};
  const auto ancestors = x.further.get(retry_ancestors).value_or(std::vector<task_id>{});
  const auto* first = ancestors.empty() || x.further.get(retried_run) ? nullptr : tasks_.lookup(ancestors.back());
  return schedule_of(first != nullptr ? *first->spec : x);
}

// A parent that did not complete is replaced by its retry.
task_id task_retries::newest_parent(const task_id& id) {
  const auto* parent = context_.is_remote(id) ? nullptr : tasks_.lookup(id);
  if (parent == nullptr || parent->state.status == task_status::completed)
    return id;
  auto link = parent->spec->further.get(retried_by);
  return link && tasks_.lookup(link->id) != nullptr ? link->id : id;
}

void task_retries::settle_links(const task_entry& task, applied_entry& out) {
  if (context_.format < retry_format || task.spec->further.empty())
    return;
  const auto id = task.spec->id;
  const auto status = task.state.status;
  for (const auto& ancestor_id : task.spec->further.get(retry_ancestors).value_or(std::vector<task_id>{})) {
    auto* ancestor = tasks_.lookup(ancestor_id);
    auto link = ancestor != nullptr ? ancestor->spec->further.get(retried_by) : std::nullopt;
    if (link && link->id == id)
      tasks_.edit_spec(*ancestor).further.set(retried_by,
                                              {id, status, link->superseded || status == task_status::failed});
  }
  workflows_.end_compensation(task, out);
}

// -- workflows -----------------------------------------------------------------

command_result task_retries::run(const retry_workflow_command& x, applied_entry& out) {
  auto* workflow = workflows_.lookup(x.id);
  if (workflow == nullptr)
    return no_such_workflow(x.id);
  if (auto fault = rerun(*workflow, {}, x.retry, x.options, out))
    return refused(x.id, std::move(fault));
  return accepted(x.id, task_status::pending);
}

// The spec of a task's next run. `ids` has the tasks before it, as they will be.
failure task_retries::plan_rerun(const workflow_record& record, const workflow_member& member, const planned_ids& ids,
                                 task_spec& spec) {
  auto deleted = [&](const std::string& name) {
    return cannot_rerun(record, "task " + name + " has been deleted; submit the workflow again");
  };
  const auto* task = tasks_.lookup(member.id);
  if (task == nullptr)
    return deleted(member.name);
  const auto& original = *task->spec;
  spec = spec_for_retry(original, context_.now());
  spec.workflow = record.id;
  spec.scheduled_at = original.scheduled_at; // it may still be ahead
  if (auto undo = original.further.get(compensating_task))
    spec.further.set(compensating_task, *undo);
  spec.depends_on.resize(spec.depends_on.size() - member.depends_on.size()); // leaves the parents outside the workflow
  for (auto& parent : spec.depends_on)
    parent = newest_parent(parent);
  if (auto fault = dependencies_.check_parents(spec))
    return fault;
  for (const auto& name : member.depends_on) {
    const auto& [id, is_new] = ids.at(name);
    if (!is_new && tasks_.lookup(id) == nullptr)
      return deleted(name);
    spec.depends_on.push_back(id);
  }
  if (auto holder = keys_.holder_of(spec.unique_key); holder && *holder != member.id)
    return cannot_rerun(record, "task " + to_string(*holder) + " holds the unique key " + spec.unique_key);
  return {};
}

// Changes nothing if it fails. `only`: see `tasks_to_rerun`. The new ids are derived from `seed`.
failure task_retries::rerun(workflow_state& workflow, const task_id& only, const task_id& seed,
                            const retry_options& options, applied_entry& out, std::chrono::microseconds delay) {
  auto& record = workflow.record;
  if (auto fault = check_rollbacks(record, options.mode))
    return fault;
  auto runs_anyway = [this](const workflow_member& member) {
    const auto* task = tasks_.lookup(member.id);
    return task != nullptr && task->spec->on_dependency_failure == dependency_policy::run;
  };
  // A part of a compensated workflow would end in another compensation.
  auto compensates_again = record.compensation != compensation_status::off || workflow.compensation_skipped;
  auto wanted = tasks_to_rerun(record.tasks, compensates_again && record.finished_at ? task_id{} : only, runs_anyway);
  planned_ids ids;
  std::map<size_t, task_spec> specs; // by position
  for (size_t i = 0; i < record.tasks.size(); ++i) {
    const auto& member = record.tasks[i];
    auto id = wanted[i] ? tasks_.unused_id({first_task_id_at(context_.now()).high + i, seed.low}) : member.id;
    ids[member.name] = {id, id != member.id};
    if (!wanted[i])
      continue;
    auto& spec = specs[i];
    if (auto fault = plan_rerun(record, member, ids, spec))
      return fault;
    if (const auto newer = newer_version(spec, options.mode))
      return cannot_rerun(record, why_outdated(spec, *newer));
    auto own = options;
    if (context_.format >= entity_format && member.status == task_status::completed) // see `rerun_member`
      own.fresh = true;
    if (auto fault = undos_.check_undos_allow_retry(*tasks_.lookup(member.id), own))
      return cannot_rerun(record, fault.message, fault.field);
    pass_on_force(options, spec);
    if (!permits_task(options.limits, spec))
      return cannot_rerun(record, "task " + member.name + " is outside the limits of the access key",
                          retry_limits_field);
    spec.id = id;
    if (delay.count() > 0)
      spec.scheduled_at = std::max(spec.scheduled_at.value_or(timestamp{}), context_.now() + delay);
  }
  if (specs.empty())
    return cannot_rerun(record, "none of its tasks has failed or was cancelled");
  record.status = workflow_status::running;
  record.compensation = compensates_again ? compensation_status::ready : compensation_status::off;
  record.finished_at.reset();
  record.cancel_reason.clear();
  record.failed_task.clear();
  workflow.unfinished += static_cast<uint32_t>(specs.size());
  workflow.stored += static_cast<uint32_t>(specs.size());
  for (auto& [position, spec] : specs) // their ends are settled after the command, when all exist
    rerun_member(record.tasks[position], std::move(spec), options.fresh, out);
  for (const auto& member : record.tasks)
    if (member.status == task_status::failed && record.failed_task.empty())
      record.failed_task = member.name;
  workflows_.report(record, out);
  return {};
}

// A task that had completed must do its work again, so it gets neither its steps nor its cached result. It keeps its
// idempotency keys unless it was reverted.
void task_retries::rerun_member(workflow_member& member, task_spec spec, bool fresh, applied_entry& out) {
  auto& source = *tasks_.lookup(member.id);
  auto had_completed = member.status == task_status::completed;
  if (had_completed)
    keys_.drop_result(*source.spec);
  keys_.release(*source.spec);
  member.id = spec.id;
  member.status = task_status::pending;
  member.rollback = rollback_status::none;
  const auto added = undos_.resumption().add_retry(source, std::move(spec), !fresh && !had_completed, out);
  if (context_.format >= child_keys_format && had_completed && !fresh && !is_reverted(source) && !added.error &&
      !added.existing && undos_.has_steps(source.spec->id))
    undos_.resumption().repeat_with_keys(source.spec->id, *tasks_.lookup(added.id));
}

} // namespace overwatch
