#include "actors/scheduling/probations.hpp"

#include "config/log/log.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

bool takes_new_tasks(const fleet::pool& x) {
  return x.live && !x.is_edge() && !x.work.is_drained && !x.work.is_retired && !x.host->work.draining;
}

void begin_probe_pause(probation_state& x, timestamp now) {
  x.may_probe = false;
  x.next_probe = now + x.pause;
}

} // namespace

probations::census probations::census_of(const std::string& task_type) const {
  census result;
  for (const auto* x : nodes_.pools_of(task_type))
    if (takes_new_tasks(*x)) {
      ++result.takers;
      result.on_probation += x->work.probation.is_on ? 1 : 0;
      result.has_sound_one |= x->work.probation.failures == 0;
      result.is_outage &= x->work.probation.failures >= failures_until_probation;
    }
  return result;
}

void probations::note(fleet::pool& x, worker_sign sign, timestamp started, timestamp now) {
  auto& own = x.work.probation;
  if (sign == worker_sign::sound) {
    own.failures = 0;
    if (own.is_on)
      end(x);
  }
  if (sign != worker_sign::failing)
    return;
  ++own.failures;
  if (own.is_on && started > own.since) {
    own.pause = std::min(2 * own.pause, longest_probe_pause);
    begin_probe_pause(own, now);
  }
  if (own.is_on || own.failures < failures_until_probation || !x.remote || !takes_new_tasks(x))
    return;
  const auto all = census_of(x.task_type);
  if (all.is_outage && all.on_probation > 0) // those were only the first to meet it
    for (const auto* other : nodes_.pools_of(x.task_type))
      if (other->work.probation.is_on)
        end(*nodes_.find(other->who));
  if (!all.has_sound_one || 2 * (all.on_probation + 1) > all.takers)
    return;
  own = {.failures = own.failures, .is_on = true, .pause = first_probe_pause, .since = now};
  begin_probe_pause(own, now);
  pools_.insert(x.who);
  log_line(severity::warning, "scheduler", "a worker keeps failing, so it is on probation and gets only probes",
           {{"worker", describe_worker(x.name)}, {"task_type", x.task_type}, {"failures", own.failures}});
}

void probations::end(fleet::pool& x) {
  x.work.probation.is_on = false;
  pools_.erase(x.who);
  log_line(severity::info, "scheduler", "a worker's probation has ended",
           {{"worker", describe_worker(x.name)}, {"task_type", x.task_type}});
}

void probations::count_start(fleet::pool& x, const ready_key& task, timestamp now) {
  if (x.work.probation.is_on && x.work.probation.may_probe && !task.pin)
    begin_probe_pause(x.work.probation, now);
}

void probations::advance(timestamp now) {
  const auto has_changed = std::exchange(fleet_changes_, nodes_.changes()) != nodes_.changes();
  std::erase_if(pools_, [this](const fleet::address& who) { return nodes_.find(who) == nullptr; });
  for (auto i = pools_.begin(); i != pools_.end();) {
    auto& x = *nodes_.find(*i++);
    x.work.probation.may_probe = x.work.probation.next_probe <= now;
    if (const auto all = has_changed ? census_of(x.task_type) : census{}; 2 * all.on_probation > all.takers)
      end(x);
  }
}

std::optional<timestamp> probations::next_time() const {
  std::optional<timestamp> result;
  for (const auto& who : pools_)
    if (const auto* x = nodes_.find(who); x != nullptr && !x->work.probation.may_probe)
      result = std::min(result.value_or(timestamp::max()), x->work.probation.next_probe);
  return result;
}

void probations::forget_times() {
  for (const auto& who : pools_)
    if (auto* x = nodes_.find(who))
      x->work.probation.since = x->work.probation.next_probe = {};
}

} // namespace overwatch
