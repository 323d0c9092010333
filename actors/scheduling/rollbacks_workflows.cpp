#include "actors/scheduling/rollbacks.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/workflows/owed_compensation.hpp"
#include "messages/compensation.hpp"
#include "messages/snapshot_scope.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

/// The part of `rollbacks` that orders the undos of a workflow.
namespace overwatch {

// -- what there is to undo -----------------------------------------------------

std::optional<rollbacks::step> rollbacks::step_of(const task_record& x) const {
  const auto& spec = x.spec;
  const auto& state = x.state;
  const auto compensation = spec.further.get(compensating_task);
  if (!compensation) {
    if (!state.snapshot_until || !has_snapshot_scope(spec))
      return std::nullopt;
    return step{spec.id, {}, spec.snapshot.files.empty() ? std::string{} : state.node, state.started_at};
  }
  const auto& own = *compensation->spec;
  if (links_.runs_on_nodes(own.task_type) && follows_its_step(own, state))
    return step{spec.id, own.task_type, state.node, state.started_at, spec.placement.empty()};
  return step{spec.id, own.task_type, own.placement.node};
}

std::string rollbacks::node_of(const step& x) const {
  return x.started_at && !x.node.empty() ? files_.current_name(x.node, x.started_at) : x.node;
}

// A compensating task that may leave its removed server waits for no node.
node_presence rollbacks::presence_for(const step& x) const {
  if (x.node.empty())
    return node_presence::there;
  const auto presence = files_.presence_of(node_of(x));
  return presence == node_presence::removed_server && x.may_leave_node ? node_presence::there : presence;
}

void rollbacks::compensate(const workflow_record& workflow) {
  const sequence_key key{workflow.id, {}};
  const auto [i, fresh] = sequences_.try_emplace(key);
  if (!fresh)
    return;
  auto& x = i->second;
  std::vector<task_id> members;
  for (const auto& member : workflow.tasks) {
    const auto has_begun = member.rollback == rollback_status::running; // by the previous leader, or by an operator
    if (sequence_of_.contains(member.id) || member.rollback == rollback_status::done ||
        member.rollback == rollback_status::failed || (member.status != task_status::completed && !has_begun))
      continue;
    members.push_back(member.id);
    if (has_begun) {
      sequence_of_[member.id] = key;
      x.running[member.id].second.id = member.id;
      x.look_at = links_.steady_clock() + limit_;
    }
  }
  x.missing = members.size();
  for (const auto& id : members)
    links_.look_up(id, [this, workflow = workflow.id, id](const task_record* task) { add_member(workflow, id, task); });
  go_on(key);
}

// An undo that had begun may have ended since the workflow was read.
void rollbacks::add_member(const task_id& workflow, const task_id& id, const task_record* task) {
  const sequence_key key{workflow, {}};
  auto& x = sequences_.at(key);
  --x.missing;
  const auto running = x.running.find(id);
  const auto is_open = task != nullptr && task->state.status == task_status::completed &&
                       (running != x.running.end() || task->state.rollback == rollback_status::none);
  if (const auto found = is_open ? step_of(*task) : std::nullopt) {
    const position at{task->state.finished_at.value_or(timestamp{}), id};
    sequence_of_[id] = key;
    if (!found->node.empty())
      holds_.expect(workflow, id, node_of(*found));
    if (running == x.running.end()) {
      x.remaining[at] = *found;
    } else {
      running->second = {at, *found};
      if (!found->compensating_type.empty())
        run_compensating_task(*found);
    }
  }
  go_on(key);
}

void rollbacks::add_deferred(const task_id& workflow, const position& at, step x) {
  const auto id = x.id;
  const sequence_key key{workflow, x.node};
  holds_.expect(workflow, id, x.node, true);
  sequence_of_[id] = key;
  sequences_[key].remaining[at] = std::move(x);
}

// -- one after the other -------------------------------------------------------

// Of the undos that wait for a removed server, those that may leave it pass the others.
void rollbacks::go_on(const sequence_key& key) {
  const auto i = sequences_.find(key);
  if (i == sequences_.end() || i->second.missing > 0 || !i->second.running.empty() || i->second.is_moving)
    return;
  auto& x = i->second;
  const auto is_deferred = !key.second.empty();
  if (x.remaining.empty()) {
    if (!is_deferred)
      proposals_.add(compensated_command{key.first, !x.failed});
    sequences_.erase(i);
    return;
  }
  if (is_deferred) {
    const auto can_start = [this](const auto& y) { return presence_for(y.second) == node_presence::there; };
    if (const auto next = std::ranges::find_if(std::views::reverse(x.remaining), can_start); next != x.remaining.rend())
      begin(key, next->first);
    return;
  }
  // A restore would hold its scopes while it waits, and those include KV keys and paths on other nodes.
  const auto& [at, next] = *x.remaining.rbegin();
  const auto presence = presence_for(next);
  if (presence == node_presence::there || (presence == node_presence::away && !next.compensating_type.empty()))
    begin(key, at);
  else if (presence != node_presence::away)
    defer(key, at, next);
}

void rollbacks::begin(const sequence_key& key, position at) {
  auto& x = sequences_.at(key);
  const auto next = std::move(x.remaining.extract(at).mapped());
  x.running[next.id] = {at, next};
  x.look_at = links_.steady_clock() + limit_;
  if (next.compensating_type.empty())
    begin_restore(next.id);
  else
    run_compensating_task(next);
}

// `follow` learns of its end, unless it has ended already.
void rollbacks::run_compensating_task(const step& x) {
  const auto leaves_node = x.may_leave_node && files_.presence_of(node_of(x)) == node_presence::removed_server;
  const auto runs_on_node = links_.runs_on_nodes(x.compensating_type);
  if (leaves_node) {
    auto& own = sequences_.at(sequence_of_.at(x.id));
    own.is_moving = true;
    own.running.at(x.id).second.may_leave_node = false;
  }
  proposals_.add(
    propose_request{{compensate_command{x.id, runs_on_node, leaves_node}}},
    [this, id = x.id, key = sequence_of_.at(x.id), leaves_node](const caf::expected<propose_reply>& reply) {
      if (!reply)
        return; // the next leader does it
      const auto& result = reply->results.front();
      if (leaves_node) {
        auto& all = sequences_.at(key);
        all.is_moving = false;
        if (const auto moved = all.running.find(id); moved != all.running.end() && !result.existing) {
          moved->second.second.node.clear();
          holds_.undo_ended(id, links_.steady_clock());
        }
      }
      if (result.error || is_terminal(result.status))
        member_ended(id, result.status == task_status::completed);
    });
}

void rollbacks::member_ended(const task_id& id, bool done) {
  holds_.undo_ended(id, links_.steady_clock());
  if (const auto key = leave_sequence(id, done))
    go_on(*key);
}

std::optional<rollbacks::sequence_key> rollbacks::leave_sequence(const task_id& id, bool done) {
  blocked_.erase(id);
  auto of = sequence_of_.extract(id);
  if (!of)
    return std::nullopt;
  auto& x = sequences_.at(of.mapped());
  x.failed |= !done;
  if (x.running.erase(id) == 0)
    x.remaining.erase(std::ranges::find_if(std::views::reverse(x.remaining), [&id](const auto& y) {
                        return y.second.id == id;
                      })->first);
  return std::move(of.mapped());
}

// -- undos that do not end -----------------------------------------------------

// `captured_files` watches the node of a restore that has begun.
void rollbacks::look_after_running(const sequence_key& key, time_point now) {
  const auto i = sequences_.find(key);
  if (i == sequences_.end() || i->second.running.empty() || i->second.is_moving || i->second.missing > 0)
    return;
  auto& x = i->second;
  const auto [at, current] = x.running.begin()->second;
  const auto* restore = files_.find(current.id);
  if (compensated_now_.contains(current.id) || (restore != nullptr && restore->request != 0))
    holds_.undo_runs(current.id, now);
  const auto is_compensation = !current.compensating_type.empty();
  const auto presence = presence_for(current);
  if (current.may_leave_node && files_.presence_of(node_of(current)) == node_presence::removed_server) {
    run_compensating_task(current);
  } else if (presence == node_presence::there && x.look_at <= now) {
    x.look_at = now + limit_;
    check_overdue(current.id);
  } else if (presence != node_presence::there && presence != node_presence::away &&
             (is_compensation || blocked_.contains(current.id))) {
    if (key.second.empty()) {
      defer(key, at, current);
    } else if (presence == node_presence::removed_server) { // it must not hold up those that may leave the server
      blocked_.erase(current.id);
      x.running.erase(current.id);
      x.remaining[at] = current;
    }
  }
}

// If a task holds the undo's keys, the next look tries again.
void rollbacks::defer(const sequence_key& key, const position& at, const step& x) {
  auto deferred = x;
  deferred.node = node_of(x);
  deferred.started_at.reset();
  sequences_.at(key).is_moving = true;
  const defer_undo_command command{x.id, deferred.node, true, files_.describe_absence(deferred.node)};
  proposals_.add(propose_request{{command}}, [this, key, at, deferred](const caf::expected<propose_reply>& reply) {
    if (!reply)
      return; // the next leader does it
    sequences_.at(key).is_moving = false;
    const auto& error = reply->results.front().error;
    if (error.field == busy_scope_field)
      return;
    if (error)
      member_ended(deferred.id, false);
    else if (leave_sequence(deferred.id, false))
      add_deferred(key.first, at, deferred);
    go_on(key);
  });
}

// A compensating task that runs, or waits for a time or an approval, is not overdue.
void rollbacks::check_overdue(const task_id& member) {
  const auto waited = " for more than " + std::to_string(limit_.count()) + " s";
  links_.look_up(member, [this, member, waited](const task_record* undone) {
    if (undone == nullptr || owed_undo_of(undone->spec))
      return;
    if (blocked_.contains(member))
      report_overdue(member, "another task has held the scope of its snapshot" + waited);
    else if (const auto undo = undone->spec.further.get(compensated_by))
      links_.look_up(*undo, [this, member, waited](const task_record* task) {
        if (task != nullptr && task->state.status == task_status::queued)
          report_overdue(member, "compensating task " + to_string(task->spec.id) + " has not started" + waited);
      });
  });
}

// The undos that wait for their turn are overdue too.
void rollbacks::report_overdue(const task_id& member, std::string why) {
  const auto of = sequence_of_.find(member);
  if (of == sequence_of_.end())
    return;
  proposals_.add(overdue_undo_command{member, std::move(why)});
  for (const auto& [at, x] : sequences_.at(of->second).remaining)
    proposals_.add(
      overdue_undo_command{x.id, "it is undone after task " + to_string(member) + ", whose undo is overdue"});
}

} // namespace overwatch
