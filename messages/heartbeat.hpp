#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/time.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Heartbeat monitors: their ping URLs, and the runs that pings report.
namespace overwatch {

/// The monitor option with the secret of the ping URL. The health manager sets it; a request cannot change it.
inline constexpr const char* ping_token_option = "ping-token";

/// Values of `pushed_metric::metric` with a meaning for heartbeats. `ping_request` can also name the run.
inline constexpr std::string_view ping_start = "ping:start"; ///< the run started; does not count as a heartbeat
inline constexpr std::string_view ping_fail = "ping:fail";   ///< the run failed
inline constexpr std::string_view ping_exit = "ping:exit";   ///< the run ended; the value is its exit code

inline constexpr size_t max_run_id_bytes = 128;
inline constexpr size_t max_open_runs = 100;          ///< of one heartbeat
inline constexpr size_t max_recent_pings = 20;        ///< of one heartbeat
inline constexpr size_t max_ping_message_bytes = 200; ///< of a `ping_record`

/// Only `success` and `failure` end a run and count as a heartbeat.
enum class ping_kind : uint8_t { success, failure, start, log };
inline constexpr std::array<std::string_view, 4> ping_kind_names{"success", "failure", "start", "log"};
inline std::string_view name_of(ping_kind x) { return ping_kind_names[static_cast<size_t>(x)]; }

/// A program reports to its heartbeat. Fails with `not_found` if no heartbeat monitor has the resource.
struct ping_request {
  std::string resource_id;
  ping_kind kind = ping_kind::success;
  std::string run; ///< the program's id for this run, up to `max_run_id_bytes`; may be empty
  std::optional<uint8_t> exit_code;
  std::string output;               ///< its end, up to 1,500 bytes of UTF-8
  std::optional<double> latency_ms; ///< recorded as a metric; finite
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, ping_request& x) {
  return in_envelope(f, {}, x.resource_id, x.kind, x.run, x.exit_code, x.output, x.latency_ms);
}

/// A ping that was received. It is stored, so these fields cannot change.
struct ping_record {
  timestamp time;
  ping_kind kind = ping_kind::success;
  std::string run;
  std::optional<uint8_t> exit_code;
  std::optional<double> duration_s; ///< of the run that it ended
  std::string message;              ///< the last line of the output
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, ping_record& x) {
  return f(x.time, x.kind, x.run, x.exit_code, x.duration_s, x.message);
}

/// A run that has started and not ended.
struct unfinished_run {
  std::string run;
  timestamp started_at;
  std::optional<timestamp> deadline; ///< none: the monitor has no `max-runtime`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unfinished_run& x) {
  return f(x.run, x.started_at, x.deadline);
}

/// Fails with `not_found` if no heartbeat monitor has the resource.
struct pings_request {
  static constexpr bool only_reads = true;
  std::string resource_id;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, pings_request& x) {
  return in_envelope(f, {}, x.resource_id);
}

struct pings_reply {
  std::optional<timestamp> due_at;     ///< of the next report; in the past if it is late. None: the monitor is paused
  std::optional<timestamp> deadline;   ///< when that report counts as missed
  std::vector<unfinished_run> running; ///< oldest first
  std::vector<ping_record> pings;      ///< newest first
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, pings_reply& x) {
  return in_envelope(f, {}, x.due_at, x.deadline, x.running, x.pings);
}

} // namespace overwatch
