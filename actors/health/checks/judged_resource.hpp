#pragma once

#include "actors/health/checks/confirmation.hpp"
#include "actors/health/checks/judgement.hpp"
#include "actors/seams/probe.hpp"

namespace overwatch {

/// One resource: its readings, each with its judgement, and whether it answers. As long as one of them is not known,
/// nothing should be said of it: what is left out could be taken for good. While it does not answer, or wrongly, that
/// is what is wrong: the values that are missing for it keep their status. A failure counts once it is confirmed.
class judged_resource {
public:
  judged_resource() = default;

  /// `x` says whose it is; with readings or a problem it goes on from them.
  explicit judged_resource(resource_state x);

  /// After a look. Metrics that it does not name any more are forgotten, unless something was wrong.
  /// `checks` and `successes`: see `confirmation`.
  void take(const probe_finding& x, const limit_rules& rules, const look_time& at, uint32_t checks = 1,
            uint32_t successes = 1);

  /// One value; others stay as they are. Without a number it was missed. True: more than the value changed.
  bool read(const probe_finding::value& x, const metric_limits& limits, const look_time& at, uint32_t checks = 1,
            uint32_t successes = 1);

  /// Goes on from a reading that was evaluated elsewhere.
  void assume(metric_reading x);

  /// Nothing of it could be collected. `hangs`: it does not answer at all, which is wrong in itself.
  void miss(const std::string& problem, bool hangs, const look_time& at, const confirmation& needed = {});

  /// It answers; with a `problem`, wrongly. True: its status or its count of failures changed.
  bool answer(const std::string& problem, const look_time& at, const confirmation& needed = {});

  /// True if the newest check was bad, and fewer than `checks` in a row have been.
  bool awaits_checks(uint32_t checks) const;

  /// True if both have the same counts of bad checks, since the same times.
  bool counts_like(const judged_resource& other) const;

  /// Without status and readings.
  const resource_state& identity() const { return identity_; }
  void assign(std::string monitor, std::string node);
  void move_times(std::chrono::microseconds by);

  bool known() const;
  bool has(const std::string& metric) const;

  /// With `whole`, also why nothing could be collected lately, and the metrics of which nothing is known, as `no_data`.
  resource_state state(bool whole = false) const;

  /// Stored inside the documents of pushed resources, so these fields cannot change.
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, judged_resource& x) {
    return f(x.identity_, x.answers_, x.failures_, x.failing_since_, x.metrics_);
  }

private:
  struct metric {
    metric_reading reading;
    metric_judgement judged;

    template <class Inspector>
    friend typename Inspector::result_type inspect(Inspector& f, metric& x) {
      return f(x.reading, x.judged);
    }
  };

  bool is_unconfirmed() const { return failures_ > 0 && !is_wrong(); }
  bool is_wrong() const { return answers_.known() && answers_.status() != health_status::healthy; }
  void keep_answer(const std::string& why_unknown, const look_time& at);
  static void lack(metric& x, const std::string& why, const look_time& at);
  metric& find(const std::string& name);

  resource_state identity_; // without readings
  metric_judgement answers_;
  uint32_t failures_ = 0;  // consecutive, up to the number that it takes
  uint32_t successes_ = 0; // consecutive, while it is still unhealthy; not stored
  metric_judgement::time_point failing_since_;
  std::vector<metric> metrics_;
};

/// What confirms a failed check: `checks`, and the `lasting` of the metric that reports availability, such as `up`.
confirmation confirmation_of(const limit_rules& rules, uint32_t checks, timestamp now);

} // namespace overwatch
