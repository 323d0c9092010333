#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Whether a systemd unit works. These functions use no clock and no I/O.
namespace overwatch::monitors {

/// The properties to request from `systemctl show`, separated by commas.
extern const char* const unit_properties;

/// What systemd reports about a unit. Times are on the monotonic clock; 0: never.
struct unit_state {
  std::string id;
  std::string load;   ///< loaded, not-found, masked, ...
  std::string state;  ///< active, failed, inactive, ...
  std::string step;   ///< its SubState: running, auto-restart, ...
  std::string result; ///< success, exit-code, timeout, ...
  std::string type;   ///< of a service: simple, forking, oneshot, ...
  bool remains_after_exit = false;
  bool has_start_timeout = false;
  std::string triggers;           ///< the timers, sockets and paths that start it, separated by blanks
  std::vector<std::string> parts; ///< units that are stopped with it and whose names begin like its own
  uint64_t restarts = 0;          ///< automatic ones, since it was last started by other means
  std::chrono::microseconds started_at{0};
  std::chrono::microseconds active_at{0};
  pid_t main = 0;
  std::string control_group;
  bool repeats = false;                      ///< it is a timer that is meant to fire more than once
  std::string starts;                        ///< of a timer: the unit that it starts
  std::chrono::microseconds triggered_at{0}; ///< of a timer: when it last fired
  std::chrono::microseconds ended_at{0};
  std::chrono::microseconds skipped_at{0}; ///< when its conditions were last checked, if they were not met
  std::chrono::microseconds refused_at{0}; ///< likewise for its assertions
  bool is_queued = false;                  ///< a start or stop is queued or in progress
};

/// Reads the output of `systemctl show`, which has one block for each unit.
std::vector<unit_state> parse_units(std::string_view text);

/// A service that has not started after this time is bad. It is systemd's default timeout.
inline constexpr std::chrono::seconds longest_unit_start{90};

/// A one-shot unit that runs for longer is bad, unless systemd enforces a timeout.
inline constexpr std::chrono::hours longest_one_shot_run{24};

/// After an automatic restart, a service is bad until it has run for this time.
inline constexpr std::chrono::seconds stable_unit_after{60};

struct unit_context {
  std::chrono::microseconds now{0};          ///< on the monotonic clock
  std::optional<uint64_t> restarts_before{}; ///< at the previous check
  bool may_be_idle = false;                  ///< the monitor has `least=0`
};

enum class unit_health : uint8_t { good, bad, undecided };

struct unit_verdict {
  unit_health health = unit_health::good;
  /// The cause of `bad`. For `undecided`, it is empty if the unit may count as good until more is known.
  std::string reason{};
};

/// Good is an active unit, or a one-shot unit whose last run succeeded. A start or a run in progress is undecided.
unit_verdict evaluate_unit(const unit_state& unit, const unit_context& context);

/// For a timer that `evaluate_unit` finds good. Bad if its last trigger did not start its unit `started`, or if that
/// will stay active and so keeps it from firing again. A unit that its own condition skips counts as started, and so
/// does one that was started by other means since. `started` must have been read after `timer`.
unit_verdict evaluate_timer(const unit_state& timer, const unit_state& started, std::chrono::microseconds now);

/// False if the unit has stopped or failed, or waits for a restart. What it left behind is not measured.
bool is_unit_running(const unit_state& unit);

} // namespace overwatch::monitors
