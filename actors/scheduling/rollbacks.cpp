#include "actors/scheduling/rollbacks.hpp"

#include "actors/state/values/scope_set.hpp"
#include "messages/compensation.hpp"

#include <utility>

namespace overwatch {

namespace {

propose_request begin_rollback(const task_id& id, std::string reason, bool is_automatic = false) {
  propose_request x;
  x.commands.emplace_back(rollback_command{id, rollback_status::running, std::move(reason), is_automatic});
  return x;
}

// Empty if the task has no compensating task.
std::string compensating_type_of(const task_record* x) {
  const auto undo = x != nullptr ? x->spec.further.get(compensating_task) : std::nullopt;
  return undo ? undo->spec->task_type : std::string{};
}

} // namespace

// -- one task ------------------------------------------------------------------

void rollbacks::ask(const rollback_request& x, answer done) {
  proposals_.add(begin_rollback(x.id, "requested by " + x.by + ": " + x.reason),
                 [this, done = std::move(done), id = x.id](const caf::expected<propose_reply>& reply) {
                   if (!reply)
                     done(reply.error());
                   else if (const auto& fault = reply->results.front().error)
                     done(make_error(fault));
                   else
                     waiting_[id].push_back(done); // `follow` has begun it
                 });
}

// The rollback of a task that has not completed is otherwise that of its steps, which a rollback task undoes.
void rollbacks::follow(const task_change& change) {
  const auto& spec = *change.spec;
  const auto& state = change.state;
  if (const auto step = spec.further.get(compensates); step && state.status == task_status::running)
    compensated_now_.insert(*step);
  else if (step)
    compensated_now_.erase(*step);
  if (has_snapshot_scope(spec) && (change.before == task_status::running || change.kind == change_kind::rollback)) {
    ++freed_scopes_;
    for (const auto& id : std::exchange(blocked_, {}))
      begin_restore(id);
  }
  const auto is_completed = state.status == task_status::completed;
  const auto is_rollback = change.kind == change_kind::rollback && is_terminal(state.status);
  if (is_rollback && is_completed)
    follow_refusals(spec, state);
  if (is_rollback && is_completed && state.rollback == rollback_status::running) {
    undo(spec, state);
    return;
  }
  if (awaits_restore(spec) && (is_rollback || change.kind == change_kind::ended)) {
    if (is_completed || restoring_.count(spec.id) == 0)
      undo(spec, state);
    if (!is_completed)
      return;
  } else if (is_rollback && (restoring_.erase(spec.id) > 0 || is_completed || spec.further.get(undo_owed))) {
    files_.forget(spec.id);
    if (!spec.snapshot.files.empty())
      files_.release(spec, state);
  } else {
    return;
  }
  member_ended(spec.id, state.rollback == rollback_status::done);
  if (auto waiting = waiting_.extract(spec.id))
    for (const auto& done : waiting.mapped())
      done({});
}

// The state machine refuses a restore for the later changes of keys, and the node for those of files.
void rollbacks::follow_refusals(const task_spec& spec, const task_state& state) {
  if (state.rollback != rollback_status::failed || !owed_undo_of(spec))
    refused_.remove(spec.id);
  else if (const auto later = spec.further.get(later_changes); later && !later->empty() && !has_compensating_task(spec))
    refused_.add(spec, state);
  if (state.rollback == rollback_status::done && has_snapshot_scope(spec))
    for (const auto& id : refused_.note_rollback(spec, state))
      begin_restore(id);
}

void rollbacks::undo(const task_spec& spec, const task_state& state) {
  using result = captured_files::result;
  const auto id = spec.id;
  if (spec.snapshot.files.empty() && !awaits_restore(spec)) {
    proposals_.add(rollback_command{id, rollback_status::done, "the KV keys in the snapshot scope were restored"});
    return;
  }
  restoring_.insert(id);
  const auto has_completed = state.status == task_status::completed;
  files_.restore(id,
                 {state.node, state.started_at, has_completed || state.execution.has_value(), awaits_restore(spec),
                  has_completed, spec.further.get(restores_automatically).value_or(false), spec.workflow},
                 [this, id, spec, state](result how, std::string message) {
                   if (how == result::refused)
                     refused_.add(spec, state);
                   const auto is_done = how == result::restored || how == result::not_captured;
                   if (how == result::overdue && links_.undos_stay_owed())
                     proposals_.add(overdue_undo_command{id, std::move(message)});
                   else
                     proposals_.add(rollback_command{id, is_done ? rollback_status::done : rollback_status::failed,
                                                     std::move(message)});
                 });
}

// -- workflows -----------------------------------------------------------------

void rollbacks::compensate(const workflow_record& workflow) {
  const auto id = workflow.id;
  auto [i, fresh] = workflows_.try_emplace(id);
  if (!fresh)
    return;
  auto& x = i->second;
  std::vector<task_id> completed;
  for (const auto& member : workflow.tasks) {
    if (member.rollback == rollback_status::running) { // the leader before had begun it: it goes on from there
      workflow_of_[member.id] = id;
      await(x, member.id);
      links_.look_up(member.id, [this](const task_record* task) { // it may have ended since `workflow` was read
        if (const auto type = compensating_type_of(task); !type.empty())
          run_compensating_task(task->spec.id, type);
      });
    } else if (member.status == task_status::completed && member.rollback != rollback_status::done) {
      completed.push_back(member.id);
    }
  }
  x.missing = completed.size();
  for (const auto& member : completed)
    links_.look_up(member, [this, id](const task_record* task) {
      auto& known = workflows_[id];
      --known.missing;
      const auto type = compensating_type_of(task);
      if (!type.empty())
        known.compensating_types[task->spec.id] = type;
      const auto is_restored = type.empty() && task && task->state.snapshot_until && has_snapshot_scope(task->spec);
      if (!type.empty() || is_restored)
        known.tasks.emplace(*task->state.finished_at, task->spec.id);
      if (is_restored && !task->spec.snapshot.files.empty() && links_.undos_stay_owed())
        holds_.expect(id, task->spec.id, task->state.node);
      go_on(id);
    });
  go_on(id);
}

void rollbacks::go_on(const task_id& workflow) {
  auto i = workflows_.find(workflow);
  if (i == workflows_.end() || i->second.missing > 0 || i->second.undoing > 0)
    return;
  auto& x = i->second;
  if (x.tasks.empty()) {
    proposals_.add(compensated_command{workflow, !x.failed});
    workflows_.erase(i);
    return;
  }
  auto id = std::prev(x.tasks.end())->second;
  x.tasks.erase(std::prev(x.tasks.end()));
  await(x, id);
  workflow_of_[id] = workflow;
  if (const auto type = x.compensating_types.find(id); type != x.compensating_types.end())
    run_compensating_task(id, type->second);
  else
    begin_restore(id);
}

void rollbacks::await(compensation& x, const task_id& member) {
  ++x.undoing;
  x.current = member;
  x.look_at = links_.steady_clock() + limit_;
}

void rollbacks::begin_restore(const task_id& id) {
  const auto is_automatic = links_.undos_stay_owed();
  proposals_.add(begin_rollback(id, "the workflow did not complete", is_automatic),
                 [this, id, freed = freed_scopes_](const caf::expected<propose_reply>& reply) {
                   if (!reply || !reply->results.front().error || (workflow_of_.count(id) == 0 && !refused_.has(id)))
                     return;
                   if (reply->results.front().error.field != busy_scope_field)
                     member_ended(id, false);
                   else if (freed != freed_scopes_)
                     begin_restore(id);
                   else
                     blocked_.insert(id);
                 });
}

void rollbacks::node_left(const std::string& node) {
  files_.put_off(node);
  holds_.node_left(node);
}

void rollbacks::look() {
  const auto time = links_.steady_clock();
  holds_.look(time, [this](const task_id& workflow) {
    const auto& current = workflows_.at(workflow).current;
    const auto* restore = files_.find(current);
    return compensated_now_.count(current) > 0 || (restore != nullptr && restore->request != 0);
  });
  for (auto& [id, x] : workflows_)
    if (x.look_at <= time) {
      x.look_at = time + limit_;
      if (x.undoing > 0 && links_.undos_stay_owed())
        check_overdue(x.current);
    }
}

// A compensating task that runs, or waits for a time or an approval, is not overdue.
void rollbacks::check_overdue(const task_id& member) {
  const auto waited = " for more than " + std::to_string(limit_.count()) + " s";
  links_.look_up(member, [this, member, waited](const task_record* step) {
    if (step == nullptr || step->spec.further.get(undo_owed))
      return;
    if (blocked_.count(member) > 0)
      report_overdue(member, "another task has held the scope of its snapshot" + waited);
    else if (const auto undo = step->spec.further.get(compensated_by))
      links_.look_up(*undo, [this, member, waited](const task_record* task) {
        if (task != nullptr && task->state.status == task_status::queued)
          report_overdue(member, "compensating task " + to_string(task->spec.id) + " has not started" + waited);
      });
  });
}

// The undos that wait for their turn are overdue too.
void rollbacks::report_overdue(const task_id& member, std::string why) {
  const auto of = workflow_of_.find(member);
  if (of == workflow_of_.end())
    return;
  proposals_.add(overdue_undo_command{member, std::move(why)});
  for (const auto& [finished_at, id] : workflows_[of->second].tasks)
    proposals_.add(
      overdue_undo_command{id, "it is undone after task " + to_string(member) + ", whose undo is overdue"});
}

// `follow` learns of its end, unless it has ended already.
void rollbacks::run_compensating_task(const task_id& step, const std::string& task_type) {
  const compensate_command x{step, links_.undos_stay_owed() && links_.runs_on_nodes(task_type)};
  proposals_.add(propose_request{{x}}, [this, step](const caf::expected<propose_reply>& reply) {
    if (!reply)
      return; // the next leader does it
    if (const auto& result = reply->results.front(); result.error || is_terminal(result.status))
      member_ended(step, result.status == task_status::completed);
  });
}

// If it was undone for a workflow, the next one follows.
void rollbacks::member_ended(const task_id& id, bool done) {
  blocked_.erase(id);
  auto of = workflow_of_.extract(id);
  if (!of)
    return;
  holds_.undo_ended(of.mapped(), id, links_.steady_clock());
  auto& x = workflows_[of.mapped()];
  --x.undoing;
  x.failed |= !done;
  go_on(of.mapped());
}

void rollbacks::give_up() {
  for (const auto& [id, waiting] : std::exchange(waiting_, {}))
    for (const auto& done : waiting)
      done(make_error(ec::not_leader, "this node is not the partition's leader; try again"));
}

} // namespace overwatch
