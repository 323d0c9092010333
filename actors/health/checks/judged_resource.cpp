#include "actors/health/checks/judged_resource.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace overwatch {

namespace {

std::string recovery_text(uint32_t good, uint32_t needed) {
  return "recovering: " + std::to_string(good) + " of " + std::to_string(needed) + " consecutive good checks";
}

} // namespace

confirmation confirmation_of(const limit_rules& rules, uint32_t checks, timestamp now) {
  confirmation result{checks};
  for (const auto* metric : {"up", "reachable", "exists", "running"})
    result.lasting = std::max(result.lasting, rules.find(metric, now).value_or(metric_limits{}).lasting);
  return result;
}

judged_resource::judged_resource(resource_state x) : identity_{std::move(x)} {
  for (auto& reading : std::exchange(identity_.readings, {}))
    assume(std::move(reading));
  if (!metrics_.empty() || !identity_.problem.empty())
    answers_ = metric_judgement{identity_.problem.empty() ? health_status::healthy : identity_.status};
}

void judged_resource::assume(metric_reading x) {
  metric_judgement before{x.status};
  metrics_.push_back({std::move(x), before});
}

void judged_resource::assign(std::string monitor, std::string node) {
  identity_.monitor = std::move(monitor);
  identity_.node = std::move(node);
}

void judged_resource::move_times(std::chrono::microseconds by) {
  failing_since_ += by;
  for (auto& x : metrics_)
    x.judged.move_times(by);
}

judged_resource::metric& judged_resource::find(const std::string& name) {
  auto i = std::find_if(metrics_.begin(), metrics_.end(), [&](const auto& x) { return x.reading.metric == name; });
  if (i != metrics_.end())
    return *i;
  metrics_.emplace_back().reading.metric = name;
  return metrics_.back();
}

bool judged_resource::has(const std::string& metric) const {
  return std::any_of(metrics_.begin(), metrics_.end(), [&](const auto& x) { return x.reading.metric == metric; });
}

void judged_resource::take(const probe_finding& x, const limit_rules& rules, const look_time& at, uint32_t checks,
                           uint32_t successes) {
  if (x.unchanged) {
    identity_.checked_at = at.now;
    return;
  }
  if (x.unreachable) {
    miss(x.problem, false, at);
    return;
  }
  auto is_named = [&](const metric& one) {
    return std::any_of(x.values.begin(), x.values.end(),
                       [&](const auto& value) { return value.metric == one.reading.metric; });
  };
  if (x.problem.empty())
    metrics_.erase(std::remove_if(metrics_.begin(), metrics_.end(), [&](const auto& one) { return !is_named(one); }),
                   metrics_.end());
  for (auto& one : metrics_)
    if (!is_named(one))
      lack(one, x.problem, at);
  auto needed = confirmation_of(rules, checks, at.now);
  needed.successes = successes;
  if (x.undecided)
    keep_answer(x.problem, at);
  else
    answer(x.problem, at, needed);
  for (const auto& value : x.values)
    if (metrics_.size() < max_metrics_of_resource || has(value.metric))
      read(value, rules.find(value.metric, at.now).value_or(metric_limits{}), at, checks, successes);
}

// An undecided check neither confirms a failure nor ends one.
void judged_resource::keep_answer(const std::string& why_unknown, const look_time& at) {
  identity_.checked_at = at.now;
  if (failures_ > 0 || answers_.reached() != health_status::healthy)
    return;
  if (why_unknown.empty() || (answers_.known() && !is_wrong()))
    answer({}, at);
  else
    identity_.problem = why_unknown;
}

bool judged_resource::read(const probe_finding::value& x, const metric_limits& limits, const look_time& at,
                           uint32_t checks, uint32_t successes) {
  auto& one = find(x.metric);
  const auto before = one.judged;
  one.reading.limits = limits;
  if (!x.number || !std::isfinite(*x.number)) {
    lack(one, x.number ? "the value is not a finite number" : x.note, at);
    if (!is_unconfirmed()) // else the failure would raise an alert early, as "no data"
      one.reading.status = one.judged.miss();
    return !one.judged.is_equivalent(before);
  }
  one.reading.value = x.number;
  one.reading.unit = x.unit;
  one.reading.note = x.note;
  one.reading.time = at.now;
  one.reading.status = one.judged.judge(*x.number, x.unit, limits, at.steady, checks, successes);
  if (one.judged.good_checks() > 0)
    one.reading.note = recovery_text(one.judged.good_checks(), successes);
  return !one.judged.is_equivalent(before);
}

void judged_resource::lack(metric& x, const std::string& why, const look_time& at) {
  x.reading.value.reset();
  x.reading.note = why;
  x.reading.time = at.now;
}

void judged_resource::miss(const std::string& problem, bool hangs, const look_time& at, const confirmation& needed) {
  successes_ = 0;
  for (auto& x : metrics_) {
    lack(x, problem, at);
    if (!hangs)
      x.reading.status = x.judged.miss();
  }
  if (hangs)
    answer(problem, at, needed);
  else
    answers_.miss();
  identity_.problem = problem;
  identity_.checked_at = at.now;
}

bool judged_resource::answer(const std::string& problem, const look_time& at, const confirmation& needed) {
  const auto before = std::tuple{answers_.known(), answers_.status(), failures_};
  if (!problem.empty() && failures_ == 0)
    failing_since_ = at.steady;
  failures_ = problem.empty() ? 0 : std::min(failures_ + 1, needed.checks);
  auto is_confirmed = is_wrong() || (failures_ >= needed.checks && at.steady - failing_since_ >= needed.lasting);
  const auto recovers = problem.empty() && answers_.reached() != health_status::healthy;
  successes_ = recovers && successes_ + 1 < needed.successes ? successes_ + 1 : 0;
  answers_.decide(successes_ > 0 || (failures_ > 0 && is_confirmed) ? health_status::unhealthy
                                                                    : health_status::healthy);
  identity_.problem = successes_ > 0 ? recovery_text(successes_, needed.successes) : problem;
  identity_.checked_at = at.now;
  return before != std::tuple{true, answers_.status(), failures_};
}

bool judged_resource::awaits_checks(uint32_t checks) const {
  return (is_unconfirmed() && failures_ < checks) || std::any_of(metrics_.begin(), metrics_.end(), [&](const auto& x) {
           return x.judged.bad_checks() > 0 && x.judged.bad_checks() < checks;
         });
}

bool judged_resource::counts_like(const judged_resource& other) const {
  return failures_ == other.failures_ && failing_since_ == other.failing_since_ &&
         answers_.is_equivalent(other.answers_) &&
         std::equal(metrics_.begin(), metrics_.end(), other.metrics_.begin(), other.metrics_.end(),
                    [](const auto& x, const auto& y) { return x.judged.is_equivalent(y.judged); });
}

bool judged_resource::known() const {
  return is_wrong() || is_unconfirmed() ||
         (answers_.known() &&
          std::all_of(metrics_.begin(), metrics_.end(), [](const auto& x) { return x.judged.known(); }));
}

resource_state judged_resource::state(bool whole) const {
  auto result = identity_;
  result.status = answers_.known() ? answers_.status() : health_status::no_data;
  if (!whole && !is_wrong())
    result.problem.clear(); // it is none yet
  for (const auto& x : metrics_) {
    if (!x.judged.known() && !whole && !is_wrong())
      continue;
    result.readings.push_back(x.reading);
    if (!x.judged.known())
      result.readings.back().status = health_status::no_data;
    result.status = worse(result.status, result.readings.back().status);
  }
  return result;
}

} // namespace overwatch
