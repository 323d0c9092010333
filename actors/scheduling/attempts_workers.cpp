#include "actors/scheduling/attempts.hpp"

#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "messages/exclusive_names.hpp"

#include <algorithm>
#include <utility>

/// The leases of attached workers, which the scheduler times itself once a worker bypasses its pool.
namespace overwatch {

namespace {

// An edge node may notice this much later than the scheduler that it is cut off, and needs time to stop a command.
constexpr milliseconds edge_lease_margin{90'000};

std::optional<stop_reason> exceeded_limit(const attempts::attempt& x, const attempts::moment& now) {
  if (has_expired(*x.spec, now.wall))
    return stop_reason::deadline;
  auto limit = x.spec->timeout + (attempts::may_be_prefetched(x) ? worker_limits::prefetch_wait : milliseconds{0});
  if (x.state.started_at && now.corrections.age(*x.state.started_at, now.wall) >= limit)
    return stop_reason::timeout;
  return std::nullopt;
}

std::optional<stop_reason> due_stop(const attempts::attempt& x, const attempts::moment& now) {
  return x.state.cancel_requested ? stop_reason::cancelled : exceeded_limit(x, now);
}

// An outcome may have waited in its worker for any time, while no node was there to take it.
std::optional<stop_reason> exceeded_limit(const attempts::attempt& x, const attempt_outcome& outcome,
                                          const attempts::moment& now) {
  if (has_expired(*x.spec, now.wall))
    return stop_reason::deadline;
  if (outcome.requeue)
    return std::nullopt;
  if (outcome.execution.count() <= 0)
    return exceeded_limit(x, now);
  return outcome.execution >= x.spec->timeout ? std::optional{stop_reason::timeout} : std::nullopt;
}

void fail_by_limit(attempt_outcome& x, const task_spec& spec, std::optional<stop_reason> reason) {
  if (reason != stop_reason::timeout && reason != stop_reason::deadline)
    return;
  x.kind = violation::timeout;
  x.requeue = false;
  x.retryable = x.retryable && reason == stop_reason::timeout;
  x.message = reason == stop_reason::timeout ? "timed out after " + std::to_string(spec.timeout.count()) + " ms"
                                             : "the deadline passed while the task was running";
}

} // namespace

bool attempts::may_be_prefetched(const attempt& x) {
  return prefetch_of(x.state.worker) > 0 && may_prefetch(*x.spec, x.state.fence.attempt);
}

// Of the pool's lease on attempts that must not run twice, so that they survive an election.
milliseconds attempts::extension_of(const failover_terms& x) { return x.lease / 3; }

// After its pool is gone. An unreachable node accepts heartbeats until the pool's lease ends, and the worker relies on
// the last of them for one more lease of its own.
milliseconds attempts::patience_for(const attempt& x) const {
  if (auto allowance = offline_allowance_of(x.state.worker))
    return nodes_.is_removed(x.state.node) ? milliseconds{0}
           : holds_cluster_name(*x.spec)   ? *allowance + edge_lease_margin
                                           : milliseconds{*allowance};
  auto terms = failover_terms_of(x.state.worker);
  if (!terms)
    return options_.adopt_timeout;
  if (!must_not_run_twice(*x.spec))
    return std::max(options_.adopt_timeout, terms->lease);
  return options_.adopt_timeout + extension_of(*terms) + terms->lease;
}

attempt_outcome attempts::outcome_of_absence(const attempt& x) const {
  attempt_outcome result;
  result.id = x.spec->id;
  result.fence = x.state.fence;
  result.kind = violation::lost;
  result.message = failover_terms_of(x.state.worker)
                     ? "worker " + x.state.worker + " lost its session on node " + x.state.node +
                         " and did not renew its lease at any node"
                     : "node " + x.state.node + " became unreachable while the task was running";
  if (auto allowance = offline_allowance_of(x.state.worker))
    result.message = "edge node " + x.state.node +
                     (nodes_.is_removed(x.state.node)
                        ? " was removed"
                        : " was offline for more than its allowance of " + std::to_string(allowance->count()) + " s");
  fail_by_limit(result, *x.spec, x.stop);
  return result;
}

attempts::attempt* attempts::find_leased(const task_id& id, const fencing_token& fence, const access_limits& limits) {
  auto i = running_.find(id);
  if (i == running_.end())
    return nullptr;
  auto& x = i->second;
  auto is_leased = x.state.fence == fence && !x.finishing && !is_driven(x.state) && failover_terms_of(x.state.worker);
  return is_leased && permits_task(limits, *x.spec) ? &x : nullptr;
}

// The first stop grants a grace period, which nothing extends, unless the attempt keeps exclusive names. The response
// with the stop may be lost, so the lease of an attempt that must not run twice is never shortened.
std::optional<worker_report_reply::renewal> attempts::renew(const task_id& id, const fencing_token& fence,
                                                            const access_limits& limits, const moment& now) {
  auto* x = find_leased(id, fence, limits);
  if (!x)
    return std::nullopt;
  auto lease = failover_terms_of(x->state.worker)->lease;
  if (const auto keeps_names = has_users_name(*x->spec); !x->stop || keeps_names) {
    x->stop = x->stop.or_else([&] { return due_stop(*x, now); });
    if (x->stop && keeps_names)
      lose_keys_at(*x, now.steady + worker_limits::stop_grace);
    auto until = now.steady + (x->stop && !keeps_names ? worker_limits::stop_grace : lease);
    auto never_before = [&](const std::optional<time_point>& earlier) {
      return earlier && must_not_run_twice(*x->spec) ? std::max(until, *earlier) : until;
    };
    x->held_until = never_before(x->held_until);
    if (!x->pool)
      lose_at(*x, never_before(x->lost_at));
  }
  return worker_report_reply::renewal{id, fence, lease, x->stop};
}

bool attempts::take_from_worker(attempt_outcome& x, const access_limits& limits, const moment& now,
                                std::function<void(bool)> acknowledge) {
  auto* running = find_leased(x.id, x.fence, limits);
  if (!running)
    return false;
  if (const auto limit = exceeded_limit(*running, x, now)) {
    running->overruled = x.kind == violation::none;
    if (running->overruled)
      x.result = nullptr;
    fail_by_limit(x, *running->spec, limit);
  }
  x.started_at = running->state.started_at;
  if (x.started_at && x.execution.count() <= 0)
    x.execution = now.corrections.age(*x.started_at, now.wall);
  if (auto* pool = std::exchange(running->pool, nullptr)) { // no claim waits for its slot
    talk_.say(*pool, stop_attempt{x.id, x.fence, cancellation::cause::stale});
    handed_over_[key_of(x.id, x.fence)] = {pool, running->demand};
  }
  running->acknowledge = std::move(acknowledge);
  return true;
}

bool attempts::outlives_pool(const attempt_outcome& x, const fleet::pool* from, time_point now) {
  const auto runs_on = x.message == handler_runs_on_message;
  auto* running = (x.kind == violation::lost || runs_on) && x.started_at ? find_leased(x.id, x.fence, {}) : nullptr;
  if (running && runs_on) { // the pool has accepted heartbeats until now
    running->held_until = now + failover_terms_of(running->state.worker)->lease;
    lose_keys_at(*running, now);
    if (!running->stop)
      running->stop = x.kind != violation::timeout ? stop_reason::cancelled
                      : x.retryable                ? stop_reason::timeout
                                                   : stop_reason::deadline;
    if (!running->pool)
      lose_at(*running, std::max(*running->held_until, running->lost_at.value_or(now)));
  }
  if (!running || !running->held_until || *running->held_until <= now)
    return false;
  if (running->pool)
    leave_pool(*running, *running->held_until);
  assignment_batch settled;
  settled.settled.push_back({x.id, x.fence, false});
  if (from)
    talk_.tell(*from, std::move(settled));
  return true;
}

void attempts::lose_keys_at(attempt& x, time_point time) {
  if (x.spec->concurrency.key.empty() || x.spec->further.get(has_lost_keys))
    return;
  x.keys_until = std::min(x.keys_until.value_or(time), time);
  next_key_loss_ = std::min(next_key_loss_, *x.keys_until);
}

std::vector<free_keys_command> attempts::take_overdue_keys(time_point now) {
  std::vector<free_keys_command> result;
  if (now < next_key_loss_)
    return result;
  next_key_loss_ = time_point::max();
  for (auto& [id, x] : running_) {
    if (x.keys_until > now) {
      next_key_loss_ = std::min(next_key_loss_, *x.keys_until);
    } else if (std::exchange(x.keys_until, std::nullopt)) {
      auto spec = std::make_shared<task_spec>(*x.spec);
      spec->further.set(has_lost_keys, true);
      x.spec = std::move(spec);
      result.push_back({id, x.state.fence});
    }
  }
  return result;
}

size_t attempts::count_on_workers() const {
  auto starts_there = [](const auto& x) { return x.second.pool && failover_terms_of(x.second.pool->name); };
  auto runs_there = [](const auto& x) {
    return !is_driven(x.second.state) && failover_terms_of(x.second.state.worker);
  };
  return static_cast<size_t>(std::count_if(starting_.begin(), starting_.end(), starts_there) +
                             std::count_if(running_.begin(), running_.end(), runs_there));
}

std::string attempts::task_type_of(const std::string& worker) const {
  for (const auto& [id, x] : running_)
    if (x.state.worker == worker && !x.finishing && !is_driven(x.state))
      return x.spec->task_type;
  return {};
}

} // namespace overwatch
