#include "actors/scheduling/driven_attempts.hpp"

#include "messages/drive.hpp"

#include <algorithm>

namespace overwatch {

void driven_attempts::watch(const std::shared_ptr<const task_spec>& spec, const task_state& state) {
  forget(spec->id);
  if (is_driven(state))
    set_limit(attempts_[spec->id] = {spec, state.fence, *state.started_at, {}});
}

void driven_attempts::use_clock(const clock_record& x) {
  corrections_ = x;
  by_limit_.clear();
  for (auto& [id, one] : attempts_)
    set_limit(one);
}

void driven_attempts::set_limit(attempt& x) {
  auto time = clock_();
  x.limit = time - corrections_.age(x.started_at, time) + x.spec->timeout;
  if (x.spec->deadline)
    x.limit = std::min(x.limit, *x.spec->deadline);
  by_limit_.emplace(x.limit, x.spec->id);
}

void driven_attempts::forget(const task_id& id) {
  auto known = attempts_.find(id);
  if (known == attempts_.end())
    return;
  by_limit_.erase({known->second.limit, id});
  attempts_.erase(known);
}

std::optional<timestamp> driven_attempts::next_limit() const {
  return by_limit_.empty() ? std::nullopt : std::optional{by_limit_.begin()->first};
}

std::vector<attempt_outcome> driven_attempts::take_late() {
  std::vector<attempt_outcome> late;
  auto time = clock_();
  while (!by_limit_.empty() && by_limit_.begin()->first <= time) {
    const auto& x = attempts_.at(by_limit_.begin()->second);
    attempt_outcome outcome;
    outcome.id = x.spec->id;
    outcome.fence = x.fence;
    outcome.kind = violation::timeout;
    outcome.retryable = !x.spec->deadline || *x.spec->deadline > time;
    outcome.message = outcome.retryable ? "timed out after " + std::to_string(x.spec->timeout.count()) + " ms"
                                        : "the deadline passed while the task was running";
    outcome.started_at = x.started_at;
    outcome.execution = corrections_.age(x.started_at, time);
    late.push_back(std::move(outcome));
    forget(late.back().id);
  }
  return late;
}

} // namespace overwatch
