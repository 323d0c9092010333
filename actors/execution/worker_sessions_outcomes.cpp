#include "actors/execution/worker_sessions.hpp"

#include "actors/state/values/worker_keys.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/front_bytes.hpp"
#include "messages/unstarted_attempt.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// How attempts of attached workers end: by an outcome, by a lease, or unclaimed.
namespace overwatch {

failure outcome_not_wanted(const task_id& id) {
  return {ec::conflict,
          {},
          "this attempt of task " + to_string(id) +
            " has already ended (lease expired, timed out or cancelled); the outcome was discarded"};
}

namespace {

constexpr size_t max_remembered = 10'000;               // outcomes that a finish may repeat without a look at the log
constexpr auto ask_log_after = std::chrono::seconds{5}; // without word from the pool

failure not_known(const task_id& id) {
  return {
    ec::unavailable, {}, "the outcome of task " + to_string(id) + " is not yet confirmed as durable; send it again"};
}

bool keeps_names_after_stop(const attempt_context& x) {
  using cause = cancellation::cause;
  return has_users_name(x.task()) && x.stop_cause() != cause::shutdown && x.stop_cause() != cause::stale;
}

// Whether a task, as the log has it, ended its attempt the way its worker says. Only the worker that held the fencing
// token can have completed the attempt.
failure judge(const task_record& task, const worker_outcome& x) {
  const auto& state = task.state;
  const auto& how = x.how;
  if (state.fence != how.fence)
    return outcome_not_wanted(how.id);
  if (state.status == task_status::running)
    return not_known(how.id);
  if (x.released)
    return state.status == task_status::completed ? outcome_not_wanted(how.id) : failure{};
  if (how.completed)
    return state.status == task_status::completed ? failure{} : outcome_not_wanted(how.id);
  auto same = state.error.kind == violation::exception && state.error.message == how.message;
  return same || state.status == task_status::cancelled ? failure{} : outcome_not_wanted(how.id);
}

} // namespace

// -- without an outcome of its own -----------------------------------------------

// Nobody has claimed it: it goes back to the queue, and this start does not count as a failure.
attempts_done::item worker_sessions_state::unclaimed(const attempt_context& x) const {
  return {x.task().id, outcome::handed_back(std::string{unstarted_message}), options_.pool.clock(), {}, x.fence()};
}

void worker_sessions_state::give_back_all(session& x) {
  for (auto& [type, served] : x.active)
    for (const auto& [context, since] : std::exchange(served.parked, {}))
      served.ended.push_back(unclaimed(*context));
  update_pools(x);
}

// The attempt no longer occupies a slot of its session. Its end may arrive before the renewal of the claim that brought
// it. The slot then stays on offer, or a less urgent task of another type would get it.
worker_sessions_state::service& worker_sessions_state::take_from(session& owner, const attempt_name& which) {
  auto& served = owner.services.at(attempts_.at(which).context->task().task_type);
  --served.claimed;
  if (owner.is_bounded() && self_->clock().now() < served.renew_by)
    ++served.unserved;
  owner.stopping.erase(which);
  owner.attempts.erase(which);
  return served;
}

void worker_sessions_state::give_up(session& owner, const attempt_name& which, violation kind,
                                    const std::string& message) {
  auto since = attempts_.at(which).claimed_at;
  auto how = outcome::failed(message);
  how.kind = kind;
  // A deploy kills an HTTP worker after it has left, which is not the task's fault. A worker may also leave because the
  // task broke it, as that of an MCP server does, so this excuses only HTTP workers and a bounded number of starts.
  constexpr uint32_t max_excused_starts = 20;
  how.released =
    kind == violation::lost && owner.leaving && !owner.what.program && which.fence.attempt <= max_excused_starts;
  constexpr uint32_t reads_after_a_loss = 100;
  if (kind == violation::lost && !how.released && !owner.what.program && which.fence.attempt > 1)
    follow_loss(which, reads_after_a_loss);
  auto& served = take_from(owner, which);
  ++served.failed;
  served.ended.push_back({which.id, std::move(how), since,
                          std::max(std::chrono::microseconds{0}, options_.pool.clock() - since), which.fence});
  attempts_.erase(which);
}

void worker_sessions_state::begin_stop(const stop_attempt& x) {
  auto i = attempts_.find({x.id, x.fence});
  if (i == attempts_.end() || i->second.how)
    return;
  auto& held = i->second;
  held.stop_by = self_->clock().now() + worker_limits::stop_grace;
  if (must_not_run_twice(held.context->task())) // a worker that does not get the stop relies on its current lease
    held.stop_by = std::max(held.stop_by, held.until);
  sessions_.at(held.session).stopping.insert(i->first);
}

// -- finishing -------------------------------------------------------------------

// Takes the result, and leaves in `x` what the log will show.
outcome worker_sessions_state::outcome_of(worker_outcome& x) {
  auto& how = x.how;
  how.message.resize(front_bytes(how.message, task_limits::message_bytes).size());
  auto result = outcome::failed(how.message, std::exchange(how.result, {}));
  if (x.released) {
    result = outcome::handed_back(how.message.empty() ? "the worker released the attempt" : how.message);
  } else if (result.result.size() > task_limits::result_bytes) {
    result = outcome::failed_for_good("the result has " + std::to_string(result.result.size()) + " bytes; at most " +
                                      std::to_string(task_limits::result_bytes) +
                                      " are allowed: store it elsewhere and return its location");
  } else if (how.completed) {
    result = outcome::completed(std::move(result.result));
  } else {
    result.retryable = how.retryable;
    result.retry_after = x.retry_after;
  }
  how.completed = result.kind == violation::none;
  how.message = result.message;
  return result;
}

// An outcome counts by its fencing token, whichever registration sends it.
bool worker_sessions_state::may_finish(const exchange& x, const attempt& which) {
  return permits_task(x.request.limits, which.context->task()) && !has_other_key(x.request.worker, which.session);
}

void worker_sessions_state::take_outcomes(const exchange_ptr& x) {
  auto& outcomes = x->request.outcomes;
  if (outcomes.empty())
    return;
  x->missing += outcomes.size();
  x->open.assign(outcomes.size(), true);
  x->until = self_->clock().now() + options_.settle_limit;
  finishes_.push_back(x);
  keep_ticking();
  std::set<std::string> owners;
  std::vector<size_t> elsewhere;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const auto& how = outcomes[i].how;
    x->reply.receipts.push_back({how.id, how.fence, {}});
    attempt_name which{how.id, how.fence};
    auto known = attempts_.find(which);
    if (known != attempts_.end() && !may_finish(*x, known->second)) {
      resolve({x, i}, outcome_not_wanted(how.id));
    } else if (known != attempts_.end()) {
      known->second.waiting.emplace_back(x, i);
      if (known->second.how)
        continue;
      owners.insert(known->second.session);
      begin_finish(which, known->second, outcomes[i]);
    } else if (auto old = settled_.find(which); old != settled_.end()) {
      resolve({x, i}, old->second == (how.completed && !outcomes[i].released) ? failure{} : outcome_not_wanted(how.id));
    } else if (failover_terms_of(x->request.worker)) {
      elsewhere.push_back(i);
    } else {
      resolve_by_log({x, i});
    }
  }
  if (!elsewhere.empty())
    finish_at_leaders(x, elsewhere);
  pass_outcomes_on(owners);
}

// The worker sends them again, and gets its receipts then.
void worker_sessions_state::keep_outcomes(exchange& x) {
  std::set<std::string> owners;
  for (auto& outcome : x.request.outcomes)
    if (auto known = attempts_.find({outcome.how.id, outcome.how.fence});
        known != attempts_.end() && !known->second.how && may_finish(x, known->second)) {
      owners.insert(known->second.session);
      begin_finish(known->first, known->second, outcome);
    }
  pass_outcomes_on(owners);
}

void worker_sessions_state::pass_outcomes_on(const std::set<std::string>& owners) {
  for (const auto& id : owners)
    if (auto& owner = sessions_.at(id); owner.leaving && owner.attempts.empty())
      close(id);
    else
      update_pools(owner);
}

void worker_sessions_state::begin_finish(const attempt_name& which, attempt& x, worker_outcome& how) {
  report(*x.context, {which.id, which.fence, how.percent, std::exchange(how.progress_message, {}),
                      std::exchange(how.how.lines, {})});
  auto spent = std::max(std::chrono::microseconds{0}, options_.pool.clock() - x.claimed_at);
  how.how.execution = std::min<std::chrono::microseconds>(how.how.execution, task_limits::max_timeout);
  auto execution = how.how.execution.count() > 0 ? how.how.execution : spent;
  auto& served = take_from(sessions_.at(x.session), which);
  auto began = x.claimed_at;
  if (prefetch_of(x.session) > 0) {
    began += spent - std::min(spent, execution);
    if (how.released && how.how.execution.count() <= 0) // it never began, so it has used none of its timeout
      execution = {};
  }
  served.ended.push_back({which.id, outcome_of(how), began, execution, which.fence});
  if (!how.released)
    ++(how.how.completed ? served.completed : served.failed);
  x.how = how;
  x.pool = served.pool.address();
  x.asked = self_->clock().now();
}

void worker_sessions_state::settle(const settled_batch& x) {
  for (const auto& outcome : x.outcomes)
    if (auto i = attempts_.find({outcome.id, outcome.fence}); i != attempts_.end() && i->second.how)
      decide(i, outcome.accepted ? failure{} : outcome_not_wanted(outcome.id));
}

// The fate of an outcome is known.
void worker_sessions_state::decide(attempt_place i, const failure& error) {
  if (!error)
    remember(i->first, i->second.how->how.completed);
  auto waiting = std::move(i->second.waiting);
  attempts_.erase(i);
  for (const auto& place : waiting)
    resolve(place, error);
}

void worker_sessions_state::remember(const attempt_name& which, bool completed) {
  if (!settled_.emplace(which, completed).second)
    return;
  settled_order_.push_back(which);
  if (settled_order_.size() > max_remembered) {
    settled_.erase(settled_order_.front());
    settled_order_.pop_front();
  }
}

void worker_sessions_state::resolve(const finish_place& where, failure error) {
  const auto& [request, position] = where;
  if (!request->open[position])
    return;
  request->open[position] = false;
  request->reply.receipts[position].error = std::move(error);
  count_down(request);
}

void worker_sessions_state::resolve_by_log(const finish_place& where) {
  const auto& [x, position] = where;
  if (x->open[position])
    ask_log(x->request.outcomes[position], x->request.limits,
            [this, where](const failure& error) { resolve(where, error); });
}

void worker_sessions_state::ask_log(const worker_outcome& x, const access_limits& limits,
                                    std::function<void(const failure&)> then) {
  auto said = x;
  outcome_of(said);
  const auto& id = x.how.id;
  self_->request(front_, options_.request_timeout, get_request{id})
    .then(
      [=](const task_record& task) {
        then(permits_task(limits, task.spec) ? judge(task, said) : outcome_not_wanted(id));
      },
      [=](const caf::error& error) {
        then(describe(error).code == ec::not_found ? outcome_not_wanted(id) : not_known(id));
      });
}

// -- time ------------------------------------------------------------------------

void worker_sessions_state::keep_ticking() {
  if (!std::exchange(ticking_, true))
    self_->delayed_send(self_, options_.tick_interval, caf::tick_atom::value);
}

void worker_sessions_state::watch_attempts(session& x, time_point time) {
  for (auto i = x.attempts.begin(); i != x.attempts.end();) {
    auto which = *i++;
    const auto& held = attempts_.at(which);
    if (held.until <= time)
      give_up(x, which, violation::lost,
              "worker " + x.what.name + " (" + x.id + ") sent no heartbeat for this attempt for " +
                std::to_string(x.lease.count() / 1000) + " s");
    else if (held.stop_by <= time && keeps_names_after_stop(*held.context) && failover_terms_of(x.id))
      give_up(x, which, violation::exception, std::string{handler_runs_on_message});
    else if (held.stop_by <= time)
      give_up(x, which,
              held.context->stop_cause() == cancellation::cause::shutdown ? violation::lost : violation::exception,
              "the handler did not stop within " + std::to_string(worker_limits::stop_grace.count() / 1000) +
                " s and may still be running");
  }
}

void worker_sessions_state::watch_finishes(time_point time) {
  // A pool that has ended has dropped its outcomes. Sent again, they go to the leaders like those of unknown attempts.
  for (auto i = attempts_.begin(); i != attempts_.end();)
    if (const auto own = i++; own->second.how && pools_.count(own->second.pool) == 0)
      decide(own, not_known(own->first.id));
  for (auto& [which, x] : attempts_) {
    if (!x.how || time - x.asked < ask_log_after)
      continue;
    x.asked = time;
    ask_log(*x.how, {}, [this, which = which](const failure& error) {
      if (auto i = attempts_.find(which); i != attempts_.end() && error.code != ec::unavailable)
        decide(i, error);
    });
  }
  for (const auto& all : finishes_)
    if (all->until <= time)
      for (size_t i = 0; i < all->open.size(); ++i)
        if (all->open[i]) // the last one sends the reply away
          resolve({all, i}, not_known(all->reply.receipts[i].id));
  finishes_.erase(std::remove_if(finishes_.begin(), finishes_.end(), [](const auto& x) { return !x->done; }),
                  finishes_.end());
}

void worker_sessions_state::tick() {
  ticking_ = false;
  auto time = self_->clock().now();
  watch_losses();
  std::vector<std::string> ended;
  for (auto& [id, session] : sessions_) {
    if (session.until > time) {
      watch_attempts(session, time);
      watch_claims(session, time);
      update_pools(session);
    }
    if (session.until <= time || (session.leaving && session.attempts.empty()))
      ended.push_back(id);
  }
  for (const auto& id : ended)
    close(id);
  watch_finishes(time);
  pursue_reports();
  if (!sessions_.empty() && time >= next_drain_check_)
    check_drained([] {});
  if (!sessions_.empty() || !attempts_.empty() || !finishes_.empty() || !reports_.empty() || !losses_.empty())
    keep_ticking();
}

} // namespace overwatch
