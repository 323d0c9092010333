#include "actors/state/limits/limit_waits.hpp"

namespace overwatch {

wait_reason queued_limit_waits::park(const task_entry& x, wait_reason limit, applied_entry& /*out*/) {
  return wait_reason::from_text(queues_.assign(*x.spec, limit.text()));
}

void queued_limit_waits::release(const task_spec& spec, applied_entry& /*out*/) {
  for (const auto& limit : shared_limits_of(spec))
    queues_.wake(limit.reason);
}

wait_reason older_limit_waits::blocker_on_arrival(const task_entry& x) {
  const auto& spec = *x.spec;
  const auto limits = shared_limits_of(spec);
  for (const auto& limit : limits)
    if (usage_.capacity_of(limit).free == 0)
      return wait_reason::from_text(limit.reason);
  if (context_.format < ordering_format || limits.empty())
    return {};
  task_state place;
  place.queued_at = x.state.queued_at.value_or(context_.now());
  const auto rank = parked_rank(spec, place);
  for (const auto& limit : limits)
    if (parked_.has(limit.reason) && order_.has_before(limit.reason, rank, spec.id))
      return wait_reason::from_text(limit.reason);
  return {};
}

wait_reason older_limit_waits::park(const task_entry& x, wait_reason limit, applied_entry& out) {
  if (limit.cause == wait_cause::rate) {
    const auto& rate = x.spec->rate; // with capacity, it is parked behind another task
    const auto next = usage_.capacity_of({limit.text(), rate.limit, rate.per}).next;
    out.rate_waits.push_back({limit.text(), next.value_or(context_.now()), rate});
  }
  return limit;
}

void older_limit_waits::release(const task_spec& spec, applied_entry& out) {
  for (const auto& limit : shared_limits_of(spec))
    if (!limit.is_rate() && parked_.has(limit.reason))
      out.freed.push_back(limit.reason);
}

void older_limit_waits::pass_on(const task_spec& spec, applied_entry& out) {
  for (const auto& limit : shared_limits_of(spec)) {
    if (!parked_.has(limit.reason))
      continue;
    const auto [free, next] = usage_.capacity_of(limit);
    if (!out.rate_waits.empty() && out.rate_waits.back().reason == limit.reason && next == out.rate_waits.back().next)
      continue; // parking the task has just reported it
    if (free > 0)
      out.freed.push_back(limit.reason);
    else if (next) // a new leader has no other way to learn when the next token arrives
      out.rate_waits.push_back({limit.reason, *next, spec.rate});
  }
}

} // namespace overwatch
