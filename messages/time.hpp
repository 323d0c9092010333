#pragma once

#include <algorithm>
#include <chrono>

namespace overwatch {

/// A point in UTC with a resolution of one microsecond: the only clock that is stored or sent.
using timestamp = std::chrono::time_point<std::chrono::system_clock, std::chrono::microseconds>;

/// Durations of the model (timeouts, backoff) have a resolution of one millisecond.
using milliseconds = std::chrono::milliseconds;

/// The range of a time in a request: the years 0 to 9999, which RFC 3339 can express.
inline constexpr timestamp earliest_time{std::chrono::seconds{-62'167'219'200}};
inline constexpr timestamp latest_time{std::chrono::microseconds{253'402'300'799'999'999}};

/// Limits a wait to 0 to 10 years, so that `milliseconds::max()` can be added to any clock.
constexpr milliseconds bounded_wait(milliseconds x) {
  return std::clamp<milliseconds>(x, milliseconds{0}, std::chrono::hours{24 * 3650});
}

/// `time + x` for any duration, limited to the range from `earliest_time` to `latest_time`.
constexpr timestamp saturated_end(timestamp time, milliseconds x) {
  time = std::clamp(time, earliest_time, latest_time);
  return time + std::clamp(x, std::chrono::ceil<milliseconds>(earliest_time - time),
                           std::chrono::floor<milliseconds>(latest_time - time));
}

/// The current time. Only actors at the edge of a decision call it: `apply` never does.
inline timestamp now() {
  return std::chrono::time_point_cast<std::chrono::microseconds>(std::chrono::system_clock::now());
}

} // namespace overwatch
