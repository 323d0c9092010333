#pragma once

#include "actors/health/checks/heartbeat_runs.hpp"
#include "actors/health/checks/heartbeat_times.hpp"
#include "actors/health/checks/judged_resource.hpp"
#include "messages/message_type.hpp"

#include <map>
#include <memory>

namespace overwatch {

inline constexpr auto forget_pushed_after = std::chrono::hours{24}; ///< without a push and without an open alert
inline constexpr auto save_pushed_every = std::chrono::seconds{30}; ///< values that changed no status
inline constexpr auto save_uptime_every = std::chrono::seconds{15}; ///< the time until which pings were accepted

/// What a monitor defines for its pushed resources.
struct pushed_terms {
  monitor_record record; ///< without a name: the resource has no monitor
  limit_rules rules;
  std::string node;
  bool is_pattern = false; ///< the monitor's target

  bool is_heartbeat() const { return record.definition.kind == monitor_kind::heartbeat; }

  /// How far the stored time of the last heartbeat may lag.
  milliseconds heartbeat_slack() const { return heartbeat_slack_of(record.definition); }
};

/// The state of the actor of a pushed resource or heartbeat. Evaluates its thresholds and its deadline. Thresholds are
/// those of the push, else those of the monitor, else those of an earlier push. Has no clock or I/O.
class pushed_resource {
public:
  /// Without metrics or a ping, the resource evaluates its deadline.
  struct order {
    std::shared_ptr<const pushed_terms> terms;
    std::chrono::microseconds clock_shift{0}; ///< the sum of all clock corrections
    timestamp now;
    std::vector<pushed_metric> metrics;
    std::optional<ping_request> ping{}; ///< only for a heartbeat
  };

  struct outcome {
    bool essential = false;             ///< a threshold, a status or the monitor changed
    bool changed = false;               ///< its alerts have to be evaluated, even without a push
    bool moved = false;                 ///< its times were corrected
    bool missed = false;                ///< its deadline has just passed
    bool run_failed = false;            ///< a ping reported a failed run
    std::vector<pushed_metric> samples; ///< for the history, each with a value and a time
  };

  pushed_resource() = default;

  /// A new resource. The terms of `first` may be null.
  pushed_resource(std::string type, std::string id, const order& first);

  /// After decoding a document. The stored time of the last heartbeat may lag, which extends the deadline.
  /// `up_until`: when the previous leader was last known to accept pings; none: unknown.
  void set_loaded(timestamp now, std::chrono::microseconds clock_shift, std::optional<timestamp> up_until = {});

  /// Takes the readings of an open alert whose metrics are unknown. False: there were none.
  bool assume(const resource_state& of_alert);

  outcome apply(order& x);

  /// True if the last order had these.
  bool follows(const std::shared_ptr<const pushed_terms>& terms, std::chrono::microseconds clock_shift) const {
    return terms_ == terms && clock_shift_ == clock_shift;
  }

  /// Null until the first order.
  const std::shared_ptr<const pushed_terms>& terms() const { return terms_; }

  /// True if `next` is the deadline of a heartbeat.
  bool awaits_heartbeat() const { return terms_ && terms_->is_heartbeat() && !missed_ && !paused_; }

  /// The deadline of the heartbeat, else when the resource expires. None: it never does.
  std::optional<timestamp> next() const;

  /// When a heartbeat misses its next report. None: it is no heartbeat, is paused, or has expired.
  std::optional<timestamp> next_miss(timestamp now) const;

  /// Of a heartbeat that has its terms.
  pings_reply pings() const;

  const judged_resource& judged() const { return judged_; }
  const resource_state& identity() const { return judged_.identity(); }
  timestamp heard() const { return heard_; }
  size_t metric_count() const { return metrics_.size(); }
  bool has_metric(const std::string& name) const { return metrics_.contains(name); }

  /// The stored document, so it can only grow at its end.
  template <class Inspector>
  friend Inspector::result_type inspect(Inspector& f, pushed_resource& x) {
    return f(x.judged_, x.metrics_, x.heard_, x.started_, x.missed_, x.paused_, x.runs_, x.has_reported_);
  }

private:
  struct metric {
    std::optional<metric_limits> limits; ///< of the newest push that had some
    timestamp newest;

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, metric& x) {
      return f(x.limits, x.newest);
    }
  };

  void move_times(std::chrono::microseconds by);
  void follow(const order& x, outcome& out);
  timestamp awaited_since() const;
  report_window awaited_window() const;
  timestamp report_deadline() const;
  std::string overdue_run_text(timestamp now) const;
  std::optional<timestamp> run_deadline() const;
  bool may_have_lost_report(timestamp loaded_at) const;
  void take(pushed_metric pushed, timestamp now, outcome& out);
  /// A pushed `exit_code` may be outside the range of that of the ping.
  void take_ping(const ping_request& ping, std::optional<double> exit_code, timestamp now, outcome& out);
  void take_measured(const char* name, const char* unit, std::optional<double> value, timestamp now, outcome& out);
  void take_value(pushed_metric pushed, timestamp now, outcome& out);

  judged_resource judged_;
  std::map<std::string, metric> metrics_;
  timestamp heard_;
  std::optional<timestamp> started_; // the oldest start in `runs_`; all that a release before 0.4.0 stored
  bool missed_ = false;
  bool paused_ = false; // its monitor
  heartbeat_runs runs_;
  bool has_reported_ = false; // `heard_` is the time of a report, not that of the creation or the end of a pause

  // Not stored.
  std::shared_ptr<const pushed_terms> terms_;
  std::chrono::microseconds clock_shift_{0};
  std::optional<timestamp> loaded_at_; // set while `heard_` is the stored value
  std::optional<timestamp> up_until_;  // see `set_loaded`
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::pushed_resource::order)
