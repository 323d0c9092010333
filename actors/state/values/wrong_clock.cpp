#include "actors/state/values/wrong_clock.hpp"

#include "actors/state/values/lock_fields.hpp"
#include "actors/state/values/retry.hpp"
#include "actors/state/values/wait_reason.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

using std::chrono::microseconds;

void move(std::optional<timestamp>& time, microseconds by) {
  if (time)
    *time += by;
}

// The task was made by a clock that was ahead, or had its times taken along when that began to be: all of them go back.
// What only happened to it then (it was queued, or is retried) goes back alone.
bool move_back(microseconds by, timestamp now, task_spec& spec, task_state& state, bool keep_slots) {
  auto is_ahead = [&](timestamp time) { return time > now + clock_tolerance; };
  auto changed = false;
  if (is_ahead(spec.created_at)) {
    auto whole = std::min(by, now - spec.created_at);
    spec.created_at += whole;
    move(spec.deadline, whole);
    auto is_slot = keep_slots && spec.origin.kind == origin_kind::schedule;
    auto is_planned = spec.scheduled_at && *spec.scheduled_at > now; // else it is when it was due, and has been said
    if (is_planned && !is_slot)
      move(spec.scheduled_at, whole);
    if (state.status == task_status::pending)
      move(state.due, whole);
    changed = true;
  }
  if (state.queued_at && is_ahead(*state.queued_at)) {
    *state.queued_at = std::min(*state.queued_at + by, now);
    changed = true;
  }
  if (const auto arrival = spec.further.get(kept_arrival); arrival && is_ahead(*arrival)) {
    spec.further.set(kept_arrival, std::min<timestamp>(*arrival + by, now));
    changed = true;
  }
  auto longest = backoff_delay(spec.retry, state.failures, 1);
  if (state.status == task_status::retrying && state.due && is_ahead(*state.due - longest)) {
    state.due = std::clamp(*state.due + by, now, now + longest);
    changed = true;
  }
  return changed;
}

// The clock jumped over a deadline, or over the end of a backoff: nobody has had that time.
bool move_on(const clock_step& step, task_spec& spec, task_state& state) {
  auto is_jumped = [&](const std::optional<timestamp>& time) { return time && *time > step.from && *time <= step.to; };
  auto whole = spec.created_at <= step.from && is_jumped(spec.deadline);
  auto retried = state.status == task_status::retrying && is_jumped(state.due);
  if (whole) {
    spec.created_at += step.by();
    move(spec.deadline, step.by());
    if (spec.scheduled_at && *spec.scheduled_at > step.from)
      move(spec.scheduled_at, step.by());
  }
  if (retried || (whole && state.status == task_status::pending))
    move(state.due, step.by());
  return whole || retried;
}

} // namespace

std::optional<clock_step> clock_watch::look(timestamp now, steady_time steady) {
  auto before = std::exchange(last_, reading{now, steady});
  if (!before)
    return std::nullopt;
  auto expected = before->now + std::chrono::duration_cast<microseconds>(steady - before->steady);
  if (now >= expected - clock_tolerance && now <= expected + clock_tolerance)
    return std::nullopt;
  return clock_step{expected, now};
}

std::optional<clock_step> step_over_gap(timestamp before, timestamp after) {
  auto is_first = before == timestamp{};
  if (is_first || (after >= before - clock_tolerance && after <= before + longest_outage))
    return std::nullopt;
  return clock_step{before, after};
}

void clock_record::add(const clock_step& x) {
  offset += x.by();
  newest = x;
  settled = false;
}

microseconds clock_record::age(timestamp since, timestamp now) const {
  auto is_before = newest.forward() ? since <= newest.from : since > now;
  return std::max(microseconds{0}, now - since - (is_before ? newest.by() : microseconds{0}));
}

std::vector<time_range> older_than(microseconds limit, const clock_record& clock, timestamp now) {
  const auto& step = clock.newest;
  auto oldest = now - limit;
  auto before_step = std::min(step.from + microseconds{1}, oldest - step.by());
  if (step.forward() && oldest < step.to) // nothing since the step is old
    return {{timestamp{}, before_step}};
  std::vector<time_range> result{{timestamp{}, oldest}};
  if (before_step > now) // what a clock that was ahead has left
    result.push_back({now, before_step});
  return result;
}

void count_from(timestamp now, task_spec& spec) {
  auto which = spec.further.take(relative_times);
  auto by = now - spec.created_at;
  if (!which || (by <= clock_tolerance && by >= -clock_tolerance))
    return;
  spec.created_at = now;
  if (*which & 1)
    move(spec.scheduled_at, by);
  if (*which & 2)
    move(spec.deadline, by);
}

bool move_times(const clock_step& step, timestamp now, task_spec& spec, task_state& state, bool keep_slots) {
  auto moved = step.forward() ? move_on(step, spec, state) : move_back(step.by(), now, spec, state, keep_slots);
  // Its steps, or its limit, know when it is due.
  return moved || (state.due && (wait_of(state).suspends() || wait_of(state).is_limit()));
}

} // namespace overwatch
