#pragma once

#include "messages/heartbeat.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// The unfinished runs of one heartbeat, by run id, and its recent pings. `limit` is always the monitor's
/// `max-runtime`. Has no clock or I/O.
class heartbeat_runs {
public:
  using run_limit = std::optional<milliseconds>;

  /// Records a ping, and returns the duration in seconds of the run that it ends.
  ///
  /// A repeated start keeps the run's deadline, so a crash loop cannot postpone it. An end without an id ends all runs.
  /// An end also gives up the runs that were overdue before its own run began, because a killed run never reports.
  std::optional<double> take(const ping_request& x, run_limit limit, timestamp now);

  /// The earliest time by which a run must have ended.
  std::optional<timestamp> deadline(run_limit limit) const;

  /// The start of the oldest unfinished run.
  std::optional<timestamp> oldest_start() const;

  /// For a document that has only that time.
  void assume_start(timestamp time) { open_ = {{{}, time, time, std::nullopt}}; }

  /// Pings could not be received until `now`. The limit of each run starts again, but only once.
  void resume(timestamp now);

  void forget_unfinished() { open_.clear(); }
  void move_times(std::chrono::microseconds by);

  std::vector<unfinished_run> unfinished(run_limit limit) const;
  const std::vector<ping_record>& pings() const { return pings_; }

  /// Stored inside the documents of pushed resources, so these fields cannot change.
  template <class Inspector>
  friend Inspector::result_type inspect(Inspector& f, heartbeat_runs& x) {
    return f(x.open_, x.pings_);
  }

private:
  struct open_run {
    std::string id;
    timestamp first_start;
    timestamp last_start;
    std::optional<timestamp> resumed_at;

    timestamp deadline(milliseconds limit) const { return resumed_at.value_or(first_start) + limit; }

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, open_run& x) {
      return f(x.id, x.first_start, x.last_start, x.resumed_at);
    }
  };

  void start(const std::string& id, run_limit limit, timestamp now);
  std::optional<double> end(const std::string& id, run_limit limit, timestamp now);

  std::vector<open_run> open_;     // oldest first, at most `max_open_runs`
  std::vector<ping_record> pings_; // newest first, at most `max_recent_pings`
};

} // namespace overwatch
