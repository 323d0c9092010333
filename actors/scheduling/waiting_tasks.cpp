#include "actors/scheduling/waiting_tasks.hpp"

#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/wait_reason.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

// -- the log -------------------------------------------------------------------

void waiting_tasks::expect(const role_report& x) {
  for (const auto& task_type : x.task_types)
    ready_.expect(task_type);
  for (const auto& reason : x.parked)
    parked_.expect(reason);
  for (const auto& reason : x.freed)
    release(reason);
  parked_.release_limits(); // tasks that an earlier format has parked; they join the queues of the state machine
}

void waiting_tasks::follow(const task_change& change, uint64_t index) {
  const auto& spec = *change.spec;
  switch (change.kind) {
  case change_kind::created:
  case change_kind::queued:
  case change_kind::retrying:
  case change_kind::parked:
    place(change, index);
    break;
  case change_kind::started:
    ready_.erase(spec, change.state.order, true);
    break;
  case change_kind::ended:
    if (change.before == task_status::queued)
      ready_.erase(spec, change.state.order);
    if (spec.deadline)
      timers_.erase({spec.id, *spec.deadline, keys::timer_kind::deadline});
    break;
  case change_kind::patched:
    move(change, index);
    break;
  case change_kind::cancelling:
  case change_kind::rollback:
  case change_kind::approved:
  case change_kind::removed:
    break;
  }
}

void waiting_tasks::place(const task_change& change, uint64_t index) {
  const auto& spec = *change.spec;
  const auto& state = change.state;
  if (!state.waits_for.empty()) {
    if (is_woken_here(state.waits_for))
      parked_.insert(state.waits_for, {parked_rank(spec, state), spec.id}, index);
    if (change.before == task_status::queued)
      ready_.erase(spec, state.order);
  } else if (state.status == task_status::queued) {
    if (change.old_order != 0)
      ready_.erase_former(spec, change.old_order);
    ready_.insert(spec, state, index);
    paused_.note(spec);
  }
  if (state.due)
    timers_.insert({spec.id, *state.due, keys::timer_kind::eligible}, index);
  if (spec.deadline) // it may have come, by a clock that was wrong, while an attempt ran or was to start
    timers_.insert({spec.id, *spec.deadline, keys::timer_kind::deadline}, index);
}

// A client changed what it goes by.
void waiting_tasks::move(const task_change& change, uint64_t index) {
  const auto& spec = *change.spec;
  const auto& old = *change.old;
  const auto& state = change.state;
  ready_.erase(old, change.old_order);
  if (is_woken_here(state.waits_for)) {
    auto before = state;
    before.order = change.old_order;
    parked_.erase(state.waits_for, {parked_rank(old, before), spec.id});
    parked_.move(state.waits_for, {parked_rank(spec, state), spec.id}, index);
  } else if (state.status == task_status::queued && state.waits_for.empty()) {
    ready_.insert(spec, state, index);
    paused_.note(spec);
  }
  if (old.scheduled_at)
    timers_.erase({spec.id, *old.scheduled_at, keys::timer_kind::eligible});
  if (state.due)
    timers_.insert({spec.id, *state.due, keys::timer_kind::eligible}, index);
  if (old.deadline == spec.deadline)
    return;
  if (old.deadline)
    timers_.erase({spec.id, *old.deadline, keys::timer_kind::deadline});
  if (spec.deadline)
    timers_.insert({spec.id, *spec.deadline, keys::timer_kind::deadline}, index);
}

// -- what is waited for --------------------------------------------------------

bool waiting_tasks::is_woken_here(const std::string& reason) const {
  const auto x = wait_reason::from_text(reason);
  return x.parks() && !x.is_limit();
}

void waiting_tasks::follow(const applied_entry& entry) {
  constexpr size_t max_explained_rates = 10'000;
  for (const auto& wait : entry.rate_waits) {
    if (rates_.size() >= max_explained_rates && rates_.count(wait.reason) == 0)
      continue;
    if (auto known = rates_.find(wait.reason); known != rates_.end())
      if (auto at = rates_by_time_.find(known->second.next);
          at != rates_by_time_.end() && at->second.erase(wait.reason))
        if (at->second.empty())
          rates_by_time_.erase(at);
    rates_[wait.reason] = wait;
    rates_by_time_[wait.next].insert(wait.reason);
  }
  for (const auto& reason : entry.freed)
    release(reason);
}

// Who waits for a scope waits for all that overlaps with it, and a gate lets everybody through.
void waiting_tasks::release(const std::string& reason) { parked_.release(reason, parked_tasks::all); }

void waiting_tasks::forget_rates(timestamp now) {
  for (; !rates_by_time_.empty() && rates_by_time_.begin()->first <= now; rates_by_time_.erase(rates_by_time_.begin()))
    for (const auto& reason : rates_by_time_.begin()->second)
      rates_.erase(reason);
}

std::vector<task_id> waiting_tasks::let_go(timestamp now) {
  forget_rates(now);
  return parked_.take(max_let_go) | std::views::keys | std::ranges::to<std::vector>();
}

// -- time and pages ------------------------------------------------------------

std::optional<timestamp> waiting_tasks::next_time() const {
  auto next = timers_.next();
  if (!rates_by_time_.empty() && (!next || rates_by_time_.begin()->first < *next))
    next = rates_by_time_.begin()->first;
  return next;
}

std::optional<timestamp> waiting_tasks::next_token(const std::string& reason) const {
  auto wait = rates_.find(reason);
  return wait == rates_.end() ? std::nullopt : std::optional{wait->second.next};
}

void waiting_tasks::add_page(const ready_page& x) {
  ready_.add_page(x);
  for (const auto& item : x.items)
    if (item.task.spec)
      paused_.note(*item.task.spec);
}

waiting_tasks::pages waiting_tasks::wanted_pages() {
  pages result{ready_.wanted_pages(), parked_.wanted_pages(), {}};
  if (auto& timers = timers_.pages(); timers.wants_page())
    result.timers = timer_request{timers.page_start(), static_cast<uint32_t>(timers.page_size())};
  return result;
}

} // namespace overwatch
