#include "actors/scheduling/attempts.hpp"

#include "actors/interfaces/outcome_facts.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/documents/stored_gate.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/codec.hpp"
#include "messages/earlier_failures.hpp"
#include "messages/gate.hpp"
#include "messages/settlement.hpp"
#include "messages/unstarted_attempt.hpp"
#include "messages/worker.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

namespace overwatch {

namespace {

attempt_outcome lost_attempt(const attempts::attempt& x, std::string message) {
  attempt_outcome lost;
  lost.id = x.spec->id;
  lost.fence = x.state.fence;
  lost.kind = violation::lost;
  lost.message = std::move(message);
  return lost;
}

/// Its handler was not called: nothing counts against the task.
attempt_outcome sent_back(const attempts::attempt& x, std::string message) {
  auto back = lost_attempt(x, std::move(message));
  back.requeue = true;
  return back;
}

// For an attempt that the offer does not name. A pool that is about to exit forgets what outlives it.
bool proves_never_received(const fleet::pool& pool, const pool_offer& x, const fencing_token& fence) {
  return x.live && pool.custody.offer == x.number && std::ranges::contains(pool.custody.epochs, fence.epoch);
}

} // namespace

// -- starting ------------------------------------------------------------------

void attempts::start(const task_id& id, fleet::pool& pool, const resource_demand& demand) {
  nodes_.take(pool, demand);
  starting_[id] = {&pool, demand};
}

void attempts::refuse_start(const task_id& id) {
  auto refused = starting_.find(id);
  if (refused == starting_.end())
    return;
  if (const auto& [pool, demand] = refused->second; pool)
    nodes_.give_back(*pool, demand);
  starting_.erase(refused);
}

// A client goes on with what a pool had, or had just ended. The slot is free when the pool says that it is: the worker
// that claimed the attempt for the client may not want another one.
void attempts::hand_over(const task_id& id) {
  auto taken = running_.find(id);
  if (taken == running_.end())
    return;
  auto& [key, running] = *taken;
  if (running.reporter)
    talk_.settle(*running.reporter, {id, running.state.fence, false});
  if (running.pool) {
    talk_.say(*running.pool, stop_attempt{id, running.state.fence, cancellation::cause::stale});
    handed_over_[key_of(id, running.state.fence)] = {running.pool, running.demand};
  }
  running_.erase(taken);
}

void attempts::free_handed_over(const fleet::pool& pool, const std::function<bool(const attempt_key&)>& has_ended) {
  for (auto i = handed_over_.begin(); i != handed_over_.end();)
    i = i->second.pool == &pool && has_ended(i->first) ? free_slot(i) : std::next(i);
}

attempts::taken_slots::iterator attempts::free_slot(taken_slots::iterator x) {
  nodes_.give_back(*x->second.pool, x->second.demand);
  return handed_over_.erase(x);
}

// Tells the handler how often the task has failed, and whether it can be pinned. Most tasks are spared the copy.
std::shared_ptr<const task_spec> attempts::spec_for_attempt(const task_change& start, bool can_pin) {
  if (start.spec->task_type == "noop" || (start.state.fence.attempt == 1 && !can_pin))
    return start.spec;
  auto copy = std::make_shared<task_spec>(*start.spec);
  if (start.state.fence.attempt > 1)
    copy->further.set(earlier_failures, start.state.failures);
  if (can_pin)
    copy->further.set(accepts_pins, true);
  return copy;
}

attempts::outcomes attempts::begin(const task_change& change) {
  const auto& id = change.spec->id;
  if (is_driven(change.state)) { // a start there that is on its way is refused
    hand_over(id);
    running_[id] = {nullptr, {}, change.spec, change.state};
    return {};
  }
  taken_slot slot;
  if (auto waiting = starting_.find(id); waiting != starting_.end()) {
    slot = waiting->second;
    starting_.erase(waiting);
  }
  auto& running = running_[id] = {slot.pool, slot.demand, change.spec, change.state};
  if (!slot.pool)
    return {sent_back(running, std::string{unstarted_message})};
  hand_custody_to(*slot.pool);
  running.mark =
    talk_.assign(*slot.pool, {{spec_for_attempt(change, !slot.pool->worker.version.empty()), change.payload},
                              change.state.fence,
                              *change.state.started_at,
                              change.parents});
  return {};
}

// -- the log -------------------------------------------------------------------

void attempts::load(const running_page& x, time_point now) {
  for (const auto& [task, state] : x.tasks) {
    if (is_terminal(state.status))
      continue; // it is being rolled back
    if (is_driven(state)) {
      if (driven_early_.count(task.spec->id) == 0)
        running_[task.spec->id] = {nullptr, {}, task.spec, state};
      continue;
    }
    auto& running = running_[task.spec->id] = {nullptr, {}, task.spec, state};
    running.state.cancel_requested |= cancelled_early_.count(task.spec->id) > 0;
    lose_at(running, now + patience_for(running));
    if (auto terms = failover_terms_of(state.worker))
      running.held_until = now + terms->lease;
  }
  driven_early_.clear();
  loaded_ = true;
}

// Nobody but clients begins or ends an attempt before this knows what runs. What it reads of theirs may be old then.
void attempts::follow_early(const task_change& change) {
  const auto& id = change.spec->id;
  if (change.state.fence.attempt > 0)
    driven_early_.insert(id);
  if (is_driven(change.state) && change.kind != change_kind::started)
    running_[id] = {nullptr, {}, change.spec, change.state};
}

attempts::outcomes attempts::follow(const task_change& change) {
  if (!loaded_)
    follow_early(change);
  if (change.kind == change_kind::started)
    return begin(change);
  const auto& id = change.spec->id;
  auto i = running_.find(id);
  if (i == running_.end()) {
    if (change.kind == change_kind::cancelling && !loaded_)
      cancelled_early_.insert(id);
    return {};
  }
  auto& running = i->second;
  switch (change.kind) {
  case change_kind::created:
  case change_kind::queued:
  case change_kind::retrying:
  case change_kind::parked:
  case change_kind::ended:
    if (change.before == task_status::running) {
      if (running.reporter)
        talk_.settle(*running.reporter, {id, running.state.fence, !running.overruled});
      if (running.acknowledge)
        running.acknowledge(!running.overruled);
      running_.erase(i);
    }
    break;
  case change_kind::cancelling:
    running.state.cancel_requested = true;
    if (change.spec->further.get(cause_of_undo))
      running.spec = change.spec;
    if (running.pool)
      talk_.say(*running.pool, stop_attempt{id, change.state.fence, cancellation::cause::cancelled});
    break;
  case change_kind::patched:
    running.state.lost_in_a_row = change.state.lost_in_a_row;
    running.state.failures = change.state.failures;
    if (change.old->deadline == change.spec->deadline)
      break;
    running.spec = change.spec;
    if (running.pool)
      talk_.say(*running.pool, deadline_change{id, change.state.fence, change.spec->deadline});
    break;
  case change_kind::rollback:
    running.state.rollback = change.state.rollback;
    break;
  case change_kind::started:
  case change_kind::approved:
  case change_kind::removed:
    break;
  }
  return {};
}

std::vector<cancel_command> attempts::follow(const document_change& change) {
  std::vector<cancel_command> result;
  if (change.kind != document_kind::gate)
    return result;
  const auto gate = change.value ? read_gate(change.name, *change.value) : gate_record{};
  if (gate.open || gate.definition.kind == gate_kind::approval) {
    closed_gates_.erase(change.name);
    return result;
  }
  closed_gates_.insert(change.name);
  for (const auto& [id, running] : running_) {
    const auto& required = running.spec->required_gates;
    if (running.spec->cancel_on_gate_close && !running.finishing &&
        std::find(required.begin(), required.end(), change.name) != required.end())
      result.push_back({id, "gate " + change.name + " closed"});
  }
  return result;
}

std::vector<cancel_command> attempts::close_gate_on(const std::string& gate, const std::set<std::string>& nodes) const {
  std::vector<cancel_command> result;
  for (const auto& [id, running] : running_) {
    const auto& required = running.spec->required_gates;
    if (running.spec->cancel_on_gate_close && !running.finishing && nodes.count(running.state.node) > 0 &&
        std::find(required.begin(), required.end(), gate) != required.end())
      result.push_back({id, "gate " + gate + " closed on node " + running.state.node});
  }
  return result;
}

bool attempts::finds_closed_gate(const task_spec& x) const {
  return std::any_of(x.required_gates.begin(), x.required_gates.end(),
                     [this](const auto& name) { return closed_gates_.count(name); });
}

const attempts::attempt* attempts::find(const task_id& id) const {
  auto i = running_.find(id);
  return i != running_.end() ? &i->second : nullptr;
}

const attempts::attempt* attempts::find(const task_id& id, const fencing_token& fence) const {
  const auto* found = find(id);
  return found && found->state.fence == fence ? found : nullptr;
}

std::vector<task_id> attempts::ids() const {
  std::vector<task_id> result;
  result.reserve(running_.size());
  for (const auto& [id, running] : running_)
    result.push_back(id);
  return result;
}

std::map<const fleet::pool*, priority_counts> attempts::taken(const fleet::node& on) const {
  std::map<const fleet::pool*, priority_counts> result;
  auto add = [&](const fleet::pool* pool, priority importance) {
    if (pool && pool->host == &on)
      ++result[pool][static_cast<size_t>(importance)];
  };
  for (const auto& [id, running] : running_)
    add(running.pool, running.spec->importance);
  for (const auto& [id, slot] : starting_)
    add(slot.pool, slot.demand.importance);
  for (const auto& [key, slot] : handed_over_)
    add(slot.pool, slot.demand.importance);
  return result;
}

// -- agreeing with pools -------------------------------------------------------

// What it does not name is gone only if it was asked: an answer shows that nothing from before is still on its way to
// it.
attempts::outcomes attempts::agree(fleet::pool& pool, const pool_offer& x) {
  std::unordered_set<task_id> named;
  for (const auto& held : x.held)
    if (adopt(pool, held))
      named.insert(held.id);
  if (!pool_talk::is_answer(pool, x.heard)) {
    talk_.ask(pool);
    return {};
  }
  nodes_.set_agreed(pool, true);
  free_handed_over(pool, [&x](const auto& key) {
    return std::none_of(x.held.begin(), x.held.end(),
                        [&key](const auto& held) { return !held.ended && key_of(held.id, held.fence) == key; });
  });
  talk_.tell(pool); // heard, or it would offer itself again until there is work for it
  outcomes gone;
  pool.work.inherited.clear();
  for (auto& [id, running] : running_) {
    auto earlier = !running.pool && running.state.node == pool.host->name &&
                   (pool.is_edge() ? offline_allowance_of(running.state.worker).has_value()
                                   : running.state.worker == pool.name && running.spec->task_type == pool.task_type);
    if (earlier && !pool.work.has_custody && running.mark.number > 0 && running.mark < pool.work.asked)
      pool.work.inherited.push_back(id);
    if (running.finishing || named.count(id) || (running.pool != &pool && !earlier) || x.heard < running.mark)
      continue;
    if (!earlier && running.held_until)
      leave_pool(running, *running.held_until);
    else if (pool.is_edge() && begins_at_most_once(*running.spec, true) &&
             running.state.started_at < pool.edge.remembers_since)
      gone.push_back(lost_attempt(running, "the edge node has returned without a record of the attempt"));
    else if (pool.is_edge()) // it stores an assignment before it starts it
      gone.push_back(sent_back(running, "the pool did not receive the assignment"));
    else if (!earlier || proves_never_received(pool, x, running.state.fence))
      gone.push_back(sent_back(running, std::string{unstarted_message}));
    else if (!failover_terms_of(pool.name))
      gone.push_back(lost_attempt(running, "the node stopped while the task was running"));
  }
  hand_custody_to(pool);
  return gone;
}

// While the log still has an attempt of a predecessor as running, the next leader would take it for one that never
// arrived.
void attempts::hand_custody_to(fleet::pool& pool) {
  auto& work = pool.work;
  if (work.has_custody || !work.agreed || pool.is_edge())
    return;
  std::erase_if(work.inherited, [&](const task_id& id) {
    const auto* running = find(id);
    return running == nullptr || running->mark.number == 0 || !(running->mark < work.asked);
  });
  work.has_custody = work.inherited.empty();
  if (work.has_custody)
    talk_.send_custody_notice(pool);
}

// True when the attempt is one that runs, as far as the log knows.
bool attempts::adopt(fleet::pool& pool, const held_attempt& held) {
  auto stop = [&](cancellation::cause why) {
    if (!held.ended)
      talk_.say(pool, stop_attempt{held.id, held.fence, why});
  };
  auto i = running_.find(held.id);
  if (i == running_.end() || i->second.state.fence != held.fence ||
      (pool.is_edge() && !find_on_edge(held.id, held.fence.attempt, pool.host->name))) {
    stop(cancellation::cause::stale);
    return false;
  }
  auto& running = i->second;
  if (running.finishing) { // it was taken for lost, and is being put back
    stop(cancellation::cause::stale);
    return true;
  }
  if (running.pool != &pool) {
    if (running.pool) // the connection is another one now
      nodes_.give_back(*running.pool, running.demand);
    running.pool = &pool;
    auto isolated = running.demand.isolated;
    running.demand = demand_of(*running.spec);
    running.demand.needs_free_slot = !may_prefetch(*running.spec, running.state.fence.attempt);
    if (is_suspect(running.state.lost_in_a_row))
      running.demand.isolated = std::max(isolated, isolation::draining);
    running.lost_at.reset();
    nodes_.take(pool, running.demand);
  }
  if (running.state.cancel_requested)
    stop(cancellation::cause::cancelled);
  if (!held.ended && held.deadline != running.spec->deadline) // it was away when that changed
    talk_.say(pool, deadline_change{held.id, held.fence, running.spec->deadline});
  return true;
}

void attempts::grant(const lease_request& x, const fleet::pool& pool, bool begins) {
  lease_grant answer{x.partition, x.sent_at, talk_.settings().lease, {}};
  if (auto terms = failover_terms_of(pool.name))
    answer.lease += extension_of(*terms);
  for (const auto& held : x.attempts) {
    const auto* running = find(held.id, held.fence);
    if (!running || running->finishing)
      talk_.say(pool, stop_attempt{held.id, held.fence, cancellation::cause::stale});
    else if (begins && finds_closed_gate(*running->spec))
      talk_.say(pool, stop_attempt{held.id, held.fence, cancellation::cause::gate});
    else if (running->pool == &pool)
      answer.attempts.push_back(held);
  }
  if (!answer.attempts.empty())
    talk_.say(pool, std::move(answer));
}

bool attempts::take(const attempt_outcome& x, fleet::pool* from) {
  if (auto ended = handed_over_.find(key_of(x.id, x.fence)); ended != handed_over_.end())
    free_slot(ended);
  auto i = running_.find(x.id);
  if (i == running_.end() || i->second.state.fence != x.fence || i->second.finishing)
    return false;
  i->second.reporter = from ? from : i->second.pool;
  return true;
}

std::vector<event> attempts::take(progress_batch& x, timestamp now) {
  auto stale = [this](const attempt_progress& one) { return !find(one.id, one.fence); };
  x.attempts.erase(std::remove_if(x.attempts.begin(), x.attempts.end(), stale), x.attempts.end());
  std::vector<event> events;
  for (const auto& attempt : x.attempts) {
    auto& running = running_.at(attempt.id);
    event base;
    base.time = now;
    base.spec = running.spec;
    base.status = task_status::running;
    base.attempt = attempt.fence.attempt;
    base.percent = attempt.percent;
    for (const auto& line : attempt.lines) {
      auto one = base;
      one.kind = event_kind::task_log;
      one.time = line.time;
      one.level = line.level;
      one.message = line.message;
      events.push_back(std::move(one));
      running.log_lines = std::max(running.log_lines, static_cast<uint32_t>(keys::line_of_sequence(line.sequence)));
    }
    if (attempt.has_progress) {
      base.kind = event_kind::task_progress;
      base.message = attempt.message;
      events.push_back(std::move(base));
    }
  }
  return events;
}

attempts::outcomes attempts::remove(fleet::pool& pool, time_point now) {
  for (auto& [id, starting] : starting_)
    if (starting.pool == &pool) {
      nodes_.give_back(pool, starting.demand);
      starting.pool = nullptr;
    }
  free_handed_over(pool, [](const auto&) { return true; });
  outcomes lost;
  for (auto& [id, running] : running_) {
    if (running.reporter == &pool)
      running.reporter = nullptr;
    if (running.pool != &pool)
      continue;
    // The handler outlives its pool for a moment. What must not run twice waits for the next pool, or for its lease.
    if (talk_.is_here(pool) && !failover_terms_of(pool.name) && !offline_allowance_of(pool.name) &&
        !must_not_run_twice(*running.spec)) {
      nodes_.give_back(*std::exchange(running.pool, nullptr), running.demand);
      lost.push_back(lost_attempt(running, "the pool failed while the task was running"));
    } else {
      leave_pool(running, now + patience_for(running));
    }
  }
  return lost;
}

void attempts::leave_pool(attempt& x, time_point lost_at) {
  nodes_.give_back(*std::exchange(x.pool, nullptr), x.demand);
  lose_at(x, lost_at);
}

void attempts::lose_at(attempt& x, time_point time) {
  x.lost_at = time;
  next_loss_ = std::min(next_loss_.value_or(time), time);
}

attempts::outcomes attempts::take_lost(time_point now) {
  outcomes lost;
  if (!next_loss_ || now < *next_loss_)
    return lost;
  next_loss_.reset();
  for (const auto& [id, running] : running_) {
    if (!running.is_away() || !running.lost_at)
      continue;
    if (*running.lost_at <= now)
      lost.push_back(outcome_of_absence(running));
    else
      next_loss_ = std::min(next_loss_.value_or(*running.lost_at), *running.lost_at);
  }
  return lost;
}

void attempts::stop_drained(timestamp now) {
  for (const auto& [id, running] : running_) {
    // A worker that can fail over does not run on the node, and any other node accepts its heartbeats.
    if (!running.pool || running.finishing || failover_terms_of(running.state.worker))
      continue;
    const auto& work = running.pool->host->work;
    if (work.draining && work.drain_until && *work.drain_until <= now)
      talk_.say(*running.pool, stop_attempt{id, running.state.fence, cancellation::cause::shutdown});
  }
}

// -- ending --------------------------------------------------------------------

const attempts::attempt& attempts::end(attempt_outcome& x, bool cancelled) {
  auto& running = running_.at(x.id);
  if (x.kind == violation::none && (cancelled || running.state.cancel_requested)) {
    x.kind = violation::exception;
    x.message = "cancelled before the handler completed";
    x.result = nullptr;
    x.retryable = false;
    running.overruled = true;
  }
  if (x.requeue ? hand_back_of(x.requeue, x.message) == hand_back::suspension : x.kind == violation::none)
    running.sign = worker_sign::sound;
  else if (!x.requeue && x.retryable && !running.state.cancel_requested &&
           (x.kind == violation::exception || x.kind == violation::timeout))
    running.sign = worker_sign::failing;
  running.finishing = true;
  if (running.pool)
    nodes_.give_back(*std::exchange(running.pool, nullptr), running.demand);
  return running;
}

finish_command attempts::finish(const attempt_outcome& x, rollback_status rollback, std::string message, timestamp now,
                                const std::function<double()>& random) const {
  const auto& running = running_.at(x.id);
  finish_command command;
  command.id = x.id;
  command.fence = x.fence;
  command.kind = x.kind;
  command.message = x.message;
  command.result = x.result;
  command.percent = x.percent;
  command.progress = x.progress;
  command.started_at = x.started_at;
  command.execution = x.execution;
  command.usage = x.usage;
  command.rollback = rollback;
  command.rollback_message = std::move(message);
  command.log_lines = running.log_lines;
  if (x.kind == violation::none && !x.requeue)
    return command;
  auto facts = facts_of(x, offline_allowance_of(running.state.worker).has_value(), rollback);
  // Only the worker knew whether a prefetched attempt had begun. The next attempt is not prefetched, so its loss
  // counts.
  facts.excused = facts.excused || (x.kind == violation::lost && may_be_prefetched(running));
  // A task that shared its worker may be the victim of another one, so it gets a few more chances to run alone.
  constexpr uint32_t losses_with_neighbours = 3;
  auto had_neighbours = !is_driven(running.state) && !node_of_worker(running.state.worker).empty() &&
                        running.demand.isolated != isolation::alone && options_.max_lost > 0;
  auto max_lost = options_.max_lost + (had_neighbours ? losses_with_neighbours : 0);
  auto verdict = decide_attempt(*running.spec, running.state, facts, now, max_lost, random());
  command.requeue = verdict.next == attempt_verdict::action::requeue;
  command.kind = verdict.error.kind;
  command.message = std::move(verdict.error.message);
  command.retry_at = verdict.retry_at;
  if (verdict.retry_at && x.retry_after)
    command.retry_at = now + std::clamp(*x.retry_after, milliseconds{0}, worker_limits::retry_after);
  const auto is_retryable = x.retryable && (command.kind == violation::exception || command.kind == violation::timeout);
  command.exhausted = !command.requeue && !command.retry_at && holds_when_exhausted(*running.spec) &&
                      (is_retryable || command.kind == violation::poison);
  return command;
}

} // namespace overwatch
