#include "actors/scheduling/rollbacks.hpp"

#include "messages/compensation.hpp"

#include <utility>

namespace overwatch {

namespace {

propose_request begin_rollback(const task_id& id, std::string reason) {
  propose_request x;
  x.commands.emplace_back(rollback_command{id, rollback_status::running, std::move(reason)});
  return x;
}

bool has_scope(const task_spec& x) { return !x.snapshot.files.empty() || !x.snapshot.keys.empty(); }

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

void rollbacks::follow(const task_change& change) {
  const auto& id = change.spec->id;
  auto status = change.state.rollback;
  if (status == rollback_status::running) {
    undo(id);
    return;
  }
  if (status == rollback_status::done)
    files_.drop(change.state.node, id);
  member_ended(id, status == rollback_status::done);
  if (auto waiting = waiting_.extract(id))
    for (const auto& done : waiting.mapped())
      done({});
}

void rollbacks::undo(const task_id& id) {
  look_up_(id, [this, id](const task_record* task) {
    if (!task)
      return; // the next leader does it
    if (task->spec.snapshot.files.empty()) {
      proposals_.add(rollback_command{id, rollback_status::done, "the KV keys in the snapshot scope were restored"});
      return;
    }
    files_.restore(id, task->state.node, [this, id](rollback_status status, std::string message) {
      if (status == rollback_status::none)
        message = "the snapshot no longer exists";
      auto done = status == rollback_status::done;
      proposals_.add(rollback_command{id, done ? rollback_status::done : rollback_status::failed, std::move(message)});
    });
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
      ++x.undoing;
      look_up_(member.id, [this](const task_record* task) { // it may have ended since `workflow` was read
        if (task && has_compensating_task(task->spec))
          run_compensating_task(task->spec.id);
      });
    } else if (member.status == task_status::completed && member.rollback != rollback_status::done) {
      completed.push_back(member.id);
    }
  }
  x.missing = completed.size();
  for (const auto& member : completed)
    look_up_(member, [this, id](const task_record* task) {
      auto& known = workflows_[id];
      --known.missing;
      auto by_task = task && has_compensating_task(task->spec);
      if (by_task)
        known.with_compensating_task.insert(task->spec.id);
      if (by_task || (task && task->state.snapshot_until && has_scope(task->spec)))
        known.tasks.emplace(*task->state.finished_at, task->spec.id);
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
  ++x.undoing;
  workflow_of_[id] = workflow;
  if (x.with_compensating_task.count(id) > 0) {
    run_compensating_task(id);
    return;
  }
  proposals_.add(begin_rollback(id, "the workflow failed"), [this, id](const caf::expected<propose_reply>& reply) {
    if (reply && reply->results.front().error) // its scope is taken, or the time of its snapshot has passed
      member_ended(id, false);
  });
}

// `follow` learns of its end, unless it has ended already.
void rollbacks::run_compensating_task(const task_id& step) {
  proposals_.add(propose_request{{compensate_command{step}}}, [this, step](const caf::expected<propose_reply>& reply) {
    if (!reply)
      return; // the next leader does it
    if (const auto& result = reply->results.front(); result.error || is_terminal(result.status))
      member_ended(step, result.status == task_status::completed);
  });
}

// If it was undone for a workflow, the next one follows.
void rollbacks::member_ended(const task_id& id, bool done) {
  auto of = workflow_of_.extract(id);
  if (!of)
    return;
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
