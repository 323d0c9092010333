#pragma once

#include "messages/monitor.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

/// Uptime is a series in the metric history. Its resource id is the monitor's name; each sample is 0 or 100 percent.
namespace overwatch {

inline constexpr const char* uptime_resource_type = "monitor";
inline constexpr const char* uptime_metric = "uptime";

/// The request for a monitor's uptime in `[from, to)`, with `step` or a shorter one that divides a day. None: the
/// monitor is too new to have any.
///
/// Older samples belong to a removed monitor of the same name. A point cannot be split, so the request begins with the
/// first whole point after the monitor's creation, at the finest resolution that one response can hold.
inline std::optional<series_request> uptime_request(const monitor_record& x, timestamp from, timestamp to,
                                                    milliseconds step) {
  using namespace std::chrono_literals;
  if (x.created_at > from - step) {
    const auto age = to - x.created_at;
    step = std::min<milliseconds>(step, age < 5h ? 10s : age < 6 * 24h ? 5min : age < 80 * 24h ? 1h : 24h);
    from = std::max<timestamp>(from, x.created_at + (step - x.created_at.time_since_epoch() % step) % step);
  }
  if (from >= to)
    return std::nullopt;
  return series_request{uptime_resource_type, x.name, uptime_metric, from, to, step};
}

} // namespace overwatch
