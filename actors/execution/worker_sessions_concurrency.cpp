#include "actors/execution/worker_sessions.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// Enforces a worker's concurrency: the bound on the attempts of all its task types together.
namespace overwatch {

namespace {

// The timeout of a parked attempt already runs, so it waits for at most this fraction of it.
constexpr int timeout_divisor = 10;

} // namespace

// An attempt that was prefetched beyond the slots of its task type holds no slot of the concurrency.
worker_sessions_state::free_capacity worker_sessions_state::free_capacity_of(const session& x, bool counts_parked) {
  auto prefetch = prefetch_of(x.id);
  free_capacity result{x.capacity.concurrency, x.capacity.concurrency + prefetch};
  for (const auto& [type, served] : x.active) {
    auto held = served.claimed + (counts_parked ? static_cast<uint32_t>(served.parked.size()) : 0);
    result.to_start -= std::min({result.to_start, held, served.slots - prefetch});
    result.to_hold -= std::min(result.to_hold, held);
  }
  return result;
}

// The maximum number of free slots that each pool of the worker offers. A scheduler that sees
// all attempts enforces it. The offers then stand even while the worker is full, so that the scheduler can give a freed
// slot to any task type without a message from each pool.
uint32_t worker_sessions_state::offer_limit(const session& x) const {
  auto is_enforced = !keeper_ && leaders_.size() == 1;
  if (!x.is_bounded() || is_enforced)
    return worker_limits::slots;
  auto available = free_capacity_of(x, true);
  return std::max(available.to_start, available.to_hold);
}

void worker_sessions_state::hand_out_by_priority(session& x) {
  auto rank = [](const auto& parked) { return std::pair{parked.first->task().importance, parked.second}; };
  auto is_before = [&](const auto& a, const auto& b) { return rank(a) < rank(b); };
  std::vector<std::pair<std::pair<priority, time_point>, service*>> order; // one entry for each parked attempt
  for (auto& [type, served] : x.active) {
    if (served.parked.empty() || served.claims.empty())
      continue;
    std::ranges::stable_sort(served.parked, is_before);
    for (const auto& parked : served.parked)
      order.emplace_back(rank(parked), &served);
  }
  if (order.empty())
    return;
  std::ranges::stable_sort(order, [](const auto& a, const auto& b) { return a.first < b.first; });

  auto prefetch = prefetch_of(x.id);
  auto available = free_capacity_of(x, false);
  std::vector<exchange_ptr> answered;
  for (const auto& entry : order) {
    auto& served = *entry.second;
    auto claim = std::ranges::find_if(served.claims, [](const auto& y) { return y.limit > 0; });
    if (claim == served.claims.end() || served.claimed >= served.slots)
      continue;
    const auto& next = *served.parked.front().first;
    auto starts = available.to_start > 0 && served.claimed + prefetch < served.slots;
    if (!starts && !may_prefetch(next.task(), next.fence().attempt))
      available.to_hold = 0; // a prefetched attempt would take the slot that this one waits for
    if ((!starts && available.to_hold == 0) || !take_first_parked(x, served, claim->of->reply))
      continue;
    available.to_start -= starts ? 1 : 0;
    available.to_hold -= std::min(available.to_hold, 1U);
    --claim->limit;
    if (std::ranges::find(answered, claim->of) == answered.end())
      answered.push_back(claim->of);
  }
  for (const auto& request : answered)
    answer_claim(x, request);
}

// How long an attempt stays parked. One that was started in excess of the concurrency waits for the next free slot,
// because its return to the queue would waste an attempt number.
milliseconds worker_sessions_state::parking_limit(const session& x, const service& served,
                                                  const task_spec& task) const {
  if (!x.is_bounded())
    return served.claims.empty() ? options_.keep_unclaimed : x.lease;
  auto is_awaited = !served.claims.empty() || served.unserved > 0 || x.attempts.size() >= x.capacity.concurrency;
  return is_awaited ? std::min(x.lease, task.timeout / timeout_divisor) : options_.keep_unclaimed;
}

} // namespace overwatch
