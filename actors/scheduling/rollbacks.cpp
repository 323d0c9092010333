#include "actors/scheduling/rollbacks.hpp"

#include "actors/state/values/format.hpp"
#include "messages/compensation.hpp"
#include "messages/snapshot_scope.hpp"

#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::seconds superseded_interval{60}; // between two checks whether their snapshots are still needed

propose_request begin_rollback(const task_id& id, std::string reason, bool is_automatic = false) {
  propose_request x;
  x.commands.emplace_back(rollback_command{id, rollback_status::running, std::move(reason), is_automatic});
  return x;
}

// The task's changes have not been reverted, and no longer can be.
bool stands_for_good(const task_record& x, timestamp now) {
  const auto note = x.spec.further.get(latest_undo);
  const auto is_superseded = note && note->verdict.outcome == undo_outcome::superseded;
  return is_terminal(x.state.status) && x.state.rollback != rollback_status::running &&
         (x.state.rollback != rollback_status::done || is_superseded) && !needs_snapshot(x.spec) &&
         x.state.snapshot_until.value_or(now) <= now;
}

} // namespace

rollbacks::rollbacks(proposals& to, captured_files& files, std::chrono::seconds limit, links x)
  : proposals_{to}, files_{files}, limit_{limit}, links_{std::move(x)},
    holds_{limit,
           {[this](const std::string& node) { return files_.presence_of(node) == node_presence::there; }, links_.hold,
            [this](const std::string& node, const task_id& task) {
              proposals_.add(defer_undo_command{task, node, false});
            }}} {}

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
  if (const auto undone = spec.further.get(compensates); undone && state.status == task_status::running)
    compensated_now_.insert(*undone);
  else if (undone)
    compensated_now_.erase(*undone);
  if (has_snapshot_scope(spec) && (change.before == task_status::running || change.kind == change_kind::rollback)) {
    follow_superseded(spec);
    ++freed_scopes_;
    for (const auto& id : std::exchange(blocked_, {}))
      begin_restore(id);
  }
  const auto is_completed = state.status == task_status::completed;
  const auto is_rollback = change.kind == change_kind::rollback && is_terminal(state.status);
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
  // The end of a compensating task is reported before its step's phase changes.
  if (!is_in_phase(spec, owed_undo::phase::awaits_return) || spec.further.get(compensated_by))
    member_ended(spec.id, state.rollback == rollback_status::done);
  if (auto waiting = waiting_.extract(spec.id))
    for (const auto& done : waiting.mapped())
      done({});
}

void rollbacks::resume(const task_record& x) {
  follow_superseded(x.spec);
  if (const auto note = x.spec.further.get(latest_undo); note && note->is_due)
    begin_restore(x.spec.id);
  if (!is_in_phase(x.spec, owed_undo::phase::awaits_return))
    return;
  if (auto deferred = step_of(x)) {
    deferred->node = x.spec.further.get(undo_owed).value_or(owed_undo{}).node;
    add_deferred(x.spec.workflow, {x.state.finished_at.value_or(timestamp{}), x.spec.id}, std::move(*deferred));
  }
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
                  has_completed, spec.further.get(restores_automatically).value_or(false), spec.workflow,
                  undo_cause_of(spec, state),
                  has_completed && !spec.workflow.is_nil() && !spec.further.get(records_paths), state.fence.attempt},
                 [this, id](result how, std::string message, const std::optional<undo_verdict>& verdict) {
                   if (verdict)
                     proposals_.add(undo_verdict_command{id, *verdict});
                   const auto is_done = how == result::restored || how == result::not_captured;
                   if (how == result::overdue)
                     proposals_.add(overdue_undo_command{id, std::move(message)});
                   else
                     proposals_.add(rollback_command{id, is_done ? rollback_status::done : rollback_status::failed,
                                                     std::move(message)});
                 });
}

void rollbacks::begin_restore(const task_id& id) {
  proposals_.add(begin_rollback(id, "the workflow did not complete", true),
                 [this, id, freed = freed_scopes_](const caf::expected<propose_reply>& reply) {
                   if (!reply || !reply->results.front().error)
                     return;
                   if (reply->results.front().error.field != busy_scope_field)
                     member_ended(id, false);
                   else if (freed != freed_scopes_)
                     begin_restore(id);
                   else
                     blocked_.insert(id);
                 });
}

// -- superseded restores -------------------------------------------------------

void rollbacks::follow_superseded(const task_spec& spec) {
  if (auto later = superseding_tasks_of(spec); !later.empty())
    superseded_[spec.id] = std::move(later);
  else
    superseded_.erase(spec.id);
}

// One later task that stands for good is enough to refuse the restore for good.
void rollbacks::release_superseded() {
  for (const auto& [id, later] : std::map{superseded_})
    for (const auto& other : later)
      links_.look_up(other, [this, id = id](const task_record* task) {
        if ((task == nullptr || stands_for_good(*task, links_.clock())) && superseded_.erase(id) > 0)
          proposals_.add(undo_verdict_command{id, {undo_outcome::superseded}});
      });
}

// -- nodes and time ------------------------------------------------------------

void rollbacks::node_left(const std::string& node) {
  files_.put_off(node);
  holds_.node_left(node);
}

void rollbacks::look() {
  const auto time = links_.steady_clock();
  std::vector<sequence_key> keys;
  for (const auto& [key, x] : sequences_)
    keys.push_back(key);
  for (const auto& key : keys) {
    look_after_running(key, time);
    go_on(key);
  }
  holds_.look(time);
  if (!superseded_.empty() && time >= next_release_) {
    next_release_ = time + superseded_interval;
    release_superseded();
  }
}

void rollbacks::give_up() {
  for (const auto& [id, waiting] : std::exchange(waiting_, {}))
    for (const auto& done : waiting)
      done(make_error(ec::not_leader, "this node is not the partition's leader; try again"));
}

} // namespace overwatch
