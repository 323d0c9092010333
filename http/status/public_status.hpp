#pragma once

#include "messages/alert.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Everything that the status page publishes. The views receive only these values, so they cannot reveal anything else.
namespace overwatch::http {

/// In ascending order of precedence: the overall state is the highest state of any service.
enum class public_state : uint8_t { operational, maintenance, unknown, degraded, outage };
inline constexpr std::array<std::string_view, 5> public_state_names{"operational", "maintenance", "unknown", "degraded",
                                                                    "outage"};
inline std::string_view name_of(public_state x) { return public_state_names[static_cast<size_t>(x)]; }

inline constexpr size_t public_history_days = 30;
inline constexpr size_t max_public_histories = 200; ///< further services are listed without uptime

struct public_day {
  timestamp start;              ///< midnight in UTC
  std::optional<double> uptime; ///< percent; none: no samples
};

struct public_service {
  std::string name; ///< the display name
  public_state state = public_state::unknown;
  std::optional<timestamp> since; ///< the start of its oldest open alert
  std::optional<double> uptime;   ///< percent over `days`; none: no samples
  std::vector<public_day> days;   ///< oldest first; empty: the history was not read
  std::string group{};            ///< empty: none
};

inline bool has_incident(const public_service& x) { return x.state >= public_state::degraded; }

struct public_maintenance {
  std::string message;
  std::vector<std::string> services; ///< display names
  bool active = false;
  timestamp starts_at;
  std::optional<timestamp> ends_at;
  std::vector<time_window> hours; ///< empty: it does not recur
  std::string time_zone;          ///< of `hours`
};

struct public_status {
  timestamp updated_at;
  std::vector<public_service> services;        ///< by group and display name; empty: nothing is published
  std::vector<public_maintenance> maintenance; ///< by start
};

/// The monitors that have a display name, ordered by group and then by that name.
std::vector<monitor_record> published_monitors(std::vector<monitor_record> all);

/// The status of the `published` monitors, with one service for each in the same order, and without uptime.
public_status public_status_of(const std::vector<monitor_record>& published, const std::vector<alert_record>& open,
                               const std::vector<silence_record>& silences, timestamp now);

/// Where the oldest day of the history begins.
timestamp public_history_start(timestamp now);

/// Sets `uptime` and `days` from the points of the uptime series that begins at `start`.
void set_public_history(public_service& x, const std::vector<series_point>& points, timestamp start);

/// Makes one service of those with the same group and display name, with their worst state and their lowest uptime. A
/// paused monitor counts only if all are paused. `x` is the result of `public_status_of` for `published`.
void merge_public_services(public_status& x, const std::vector<monitor_record>& published);

/// The highest state of the services with this display name, or of all if it is empty. None: there is no such service.
std::optional<public_state> public_state_of(const public_status& x, std::string_view name = {});

} // namespace overwatch::http
