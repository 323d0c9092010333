#include "actors/health/checks/judgement.hpp"

#include "actors/automation/open_hours.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch {

namespace {

bool at_or_beyond(comparison side, double value, double limit) {
  return side == comparison::above ? value >= limit : value <= limit;
}

/// Where the good values of a unit end; none: nowhere.
std::optional<double> good_end(comparison side, const std::string& unit) {
  if (unit == "%")
    return side == comparison::above ? 0.0 : 100.0;
  if (unit == "bool")
    return side == comparison::above ? 0.0 : 1.0;
  return std::nullopt;
}

/// Back by here, a value has left `limit`.
double clear_point(comparison side, double limit, const std::optional<double>& clear, const std::string& unit) {
  constexpr double margin = 0.1;
  auto towards_good = side == comparison::above ? -1.0 : 1.0;
  auto point = clear.value_or(limit + towards_good * margin * std::abs(limit));
  auto end = good_end(side, unit);
  if (!end)
    return point;
  auto past_end = (point - *end) * towards_good;
  return past_end > 0 || (past_end == 0 && !clear) ? (limit + *end) / 2 : point;
}

bool is_back_by(comparison side, double value, double point) {
  return side == comparison::above ? value <= point : value >= point;
}

int rank_of(health_status x) {
  switch (x) {
  case health_status::healthy:
    return 0;
  case health_status::no_data:
    return 1;
  case health_status::degraded:
    return 2;
  case health_status::unhealthy:
    return 3;
  case health_status::critical:
    break;
  }
  return 4;
}

health_status milder(health_status a, health_status b) { return rank_of(a) < rank_of(b) ? a : b; }

} // namespace

health_status worse(health_status a, health_status b) { return rank_of(a) < rank_of(b) ? b : a; }

// -- which limits --------------------------------------------------------------

bool same_limits(const metric_limits& a, const metric_limits& b) {
  return a.side == b.side && a.warning == b.warning && a.critical == b.critical && a.clear == b.clear &&
         a.lasting == b.lasting;
}

limit_rules::limit_rules(std::vector<metric_rule> own, const std::vector<metric_rule>& of_kind, const std::string& zone)
  : rules_{std::move(own)} {
  rules_.insert(rules_.end(), of_kind.begin(), of_kind.end());
  if (std::any_of(rules_.begin(), rules_.end(), [](const auto& x) { return !x.hours.empty(); }))
    if (auto found = time_zone::find(zone))
      zone_ = *found;
}

std::optional<metric_limits> limit_rules::find(const std::string& metric, timestamp now) const {
  for (const auto& x : rules_)
    if (x.metric == metric && (x.hours.empty() || (zone_ && is_open(x.hours, *zone_, now))))
      return x.limits;
  return std::nullopt;
}

// -- one metric ----------------------------------------------------------------

health_status metric_judgement::judge(double value, const std::string& unit, const metric_limits& limits, time_point at,
                                      uint32_t checks, uint32_t successes) {
  auto anew = limits_ && !same_limits(*limits_, limits);
  if (anew) {
    beyond_warning_.reset();
    beyond_critical_.reset();
  }
  limits_ = limits;
  auto warns = is_beyond(limits.warning, beyond_warning_, value, at);
  auto is_critical = is_beyond(limits.critical, beyond_critical_, value, at);
  auto reached = is_critical ? health_status::critical : warns ? health_status::degraded : health_status::healthy;
  auto bad_as = beyond_critical_  ? health_status::critical
                : beyond_warning_ ? health_status::degraded
                                  : health_status::healthy;
  bad_checks_ = bad_as == health_status::healthy ? 0 : std::min(bad_checks_ + 1, checks);
  if (!known_ && missed_ >= most_missed)
    reached = bad_as; // its alert may be open, and only a good value may resolve that
  else if (reached_ == health_status::healthy && bad_checks_ < checks)
    reached = health_status::healthy;
  // With other limits, what it was before is kept only as far as the value is still that bad: it has lasted already.
  reached = worse(reached, anew ? milder(reached_, bad_as) : held_back(value, unit));
  const auto recovers = !anew && reached == health_status::healthy && reached_ != health_status::healthy;
  good_checks_ = recovers && good_checks_ + 1 < successes ? good_checks_ + 1 : 0;
  if (good_checks_ == 0)
    reached_ = reached;
  known_ = true;
  missed_ = 0;
  return reached_;
}

/// Also: did it last?
bool metric_judgement::is_beyond(const std::optional<double>& limit, std::optional<time_point>& since, double value,
                                 time_point at) {
  if (!limit || !at_or_beyond(limits_->side, value, *limit)) {
    since.reset();
    return false;
  }
  if (!since)
    since = at;
  return at - *since >= limits_->lasting;
}

/// What it still is because the value did not come back far enough.
health_status metric_judgement::held_back(double value, const std::string& unit) const {
  const auto& x = *limits_;
  if (reached_ == health_status::healthy || (x.clear && is_back_by(x.side, value, *x.clear)))
    return health_status::healthy;
  auto holds = [&](const std::optional<double>& limit, const std::optional<double>& clear) {
    return limit && !is_back_by(x.side, value, clear_point(x.side, *limit, clear, unit));
  };
  // With a warning below it, what was critical eases first, and the clear value is where that ends.
  if (reached_ == health_status::critical && holds(x.critical, x.warning ? std::nullopt : x.clear))
    return health_status::critical;
  return holds(x.warning, x.clear) ? health_status::degraded : health_status::healthy;
}

bool metric_judgement::is_equivalent(const metric_judgement& other) const {
  return status() == other.status() && bad_checks_ == other.bad_checks_ && beyond_warning_ == other.beyond_warning_ &&
         beyond_critical_ == other.beyond_critical_;
}

void metric_judgement::move_times(std::chrono::microseconds by) {
  for (auto* since : {&beyond_warning_, &beyond_critical_})
    if (*since)
      **since += by;
}

health_status metric_judgement::miss() {
  good_checks_ = 0;
  missed_ = std::min(missed_ + 1, most_missed);
  return status();
}

void metric_judgement::decide(health_status x) {
  if (x == health_status::no_data) {
    missed_ = most_missed;
    return;
  }
  reached_ = x;
  known_ = true;
  missed_ = 0;
}

} // namespace overwatch
