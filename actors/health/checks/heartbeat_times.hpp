#pragma once

#include "messages/monitor.hpp"

#include <optional>
#include <string>

/// When a heartbeat monitor expects a report: after its interval, or at the times of its option `cron`.
namespace overwatch {

/// The time in which a report is expected.
struct report_window {
  timestamp opens;    ///< a report usually arrives from here on
  timestamp due;      ///< the cron time, or the end of the interval
  timestamp deadline; ///< includes the grace time and the option `failures`
};

/// The window that follows a report at `last`.
report_window next_report_window(const monitor_definition& x, timestamp last);

/// The first deadline after `now` if no report arrives. `first` is that of the awaited report.
timestamp next_deadline_after(const monitor_definition& x, timestamp first, timestamp now);

/// The time for which a report at `time` counts. That is the next cron time if the report is only slightly early, as it
/// is when the sender's clock is ahead.
timestamp credited_report_time(const monitor_definition& x, timestamp time);

/// How long after its start a run must have ended; none: no limit.
std::optional<milliseconds> max_runtime_of(const monitor_definition& x);

/// How far the stored time of the last report may lag. With a cron expression, any lag could cause a false alert.
milliseconds heartbeat_slack_of(const monitor_definition& x);

/// The problem of a heartbeat whose deadline has passed.
std::string missed_report_text(const monitor_definition& x);

/// Validates the options `cron`, `grace` and `max-runtime` of a heartbeat.
failure check_heartbeat_times(const monitor_definition& x);

} // namespace overwatch
