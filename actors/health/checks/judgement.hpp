#pragma once

#include "actors/automation/time_zone.hpp"
#include "messages/monitor.hpp"

/// What values mean, decided without an actor or a clock.
namespace overwatch {

/// When something was looked at. Hours of the day need the one; durations need the other, which nobody can set.
struct look_time {
  timestamp now;
  std::chrono::steady_clock::time_point steady;
};

bool same_limits(const metric_limits& a, const metric_limits& b);

/// Which limits a metric has, and when.
class limit_rules {
public:
  limit_rules() = default;

  /// `own` ones come before those of the kind. Of all that name a metric the first counts whose hours are open; so one
  /// without limits switches off what follows it. `zone`: of the hours, an IANA name.
  limit_rules(std::vector<metric_rule> own, const std::vector<metric_rule>& of_kind, const std::string& zone);

  /// Nothing: no rule names the metric at this time.
  std::optional<metric_limits> find(const std::string& metric, timestamp now) const;

private:
  std::vector<metric_rule> rules_;
  std::optional<time_zone> zone_; ///< none: no rule has hours, or the machine does not know the zone: never open
};

/// Where one metric stands: `healthy`, `degraded` at or beyond its warning, `critical` at or beyond that value, each
/// once it lasted. What was reached is over when the value is back by the clear value, or 10 % away from the limit that
/// was reached; a point that the unit does not have (110 %) is replaced by one half way to its end. With other limits
/// (the hours changed) it is judged anew.
class metric_judgement {
public:
  using time_point = std::chrono::steady_clock::time_point;

  metric_judgement() = default;

  /// Goes on from what was known elsewhere.
  explicit metric_judgement(health_status before) { decide(before); }

  /// `checks`: how many consecutive bad values it takes to leave `healthy`; `successes`: good ones to return.
  health_status judge(double value, const std::string& unit, const metric_limits& limits, time_point at,
                      uint32_t checks = 1, uint32_t successes = 1);

  /// Nothing could be collected. The third time in a row, the very first look not counted, makes it `no_data`.
  health_status miss();

  /// Without a value.
  void decide(health_status x);

  health_status status() const { return missed_ >= most_missed ? health_status::no_data : reached_; }

  /// The status before any missed checks.
  health_status reached() const { return reached_; }

  /// Consecutive good values of a metric that is not yet healthy again.
  uint32_t good_checks() const { return good_checks_; }

  /// False: not looked at often enough to say anything.
  bool known() const { return known_ || missed_ >= most_missed; }

  /// Consecutive bad values, up to the number that it takes.
  uint32_t bad_checks() const { return bad_checks_; }

  /// True if the next value would be evaluated alike by both.
  bool is_equivalent(const metric_judgement& other) const;

  void move_times(std::chrono::microseconds by);

  /// Stored inside the documents of pushed resources, so these fields cannot change.
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, metric_judgement& x) {
    return f(x.limits_, x.reached_, x.beyond_warning_, x.beyond_critical_, x.bad_checks_, x.missed_, x.known_);
  }

private:
  static constexpr int most_missed = 3;

  bool is_beyond(const std::optional<double>& limit, std::optional<time_point>& since, double value, time_point at);
  health_status held_back(double value, const std::string& unit) const;

  std::optional<metric_limits> limits_; // by which it was judged last
  health_status reached_ = health_status::healthy;
  std::optional<time_point> beyond_warning_; // since when
  std::optional<time_point> beyond_critical_;
  uint32_t bad_checks_ = 0;
  uint32_t good_checks_ = 0; // not stored: counting again only delays a recovery
  int missed_ = -1;
  bool known_ = false;
};

/// `no_data` is worse than healthy, and than nothing else.
health_status worse(health_status a, health_status b);

} // namespace overwatch
