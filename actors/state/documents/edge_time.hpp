#pragma once

#include "messages/time.hpp"

#include <algorithm>

namespace overwatch {

/// Limits a duration that an edge node states to 8,000 years, so that sums of a few cannot overflow.
template <class Duration>
Duration within_time_span(Duration x) {
  constexpr std::chrono::seconds widest = std::chrono::hours{24 * 365 * 8'000};
  return std::clamp<Duration>(x, -widest, widest);
}

/// Adds `shift` to a time that an edge node states.
inline timestamp shifted_time(timestamp x, std::chrono::seconds shift) {
  return timestamp{within_time_span(x.time_since_epoch()) + within_time_span(shift)};
}

/// The same, limited to the range from 1970 to `latest`.
inline timestamp corrected_time(timestamp x, std::chrono::seconds shift, timestamp latest) {
  return std::clamp(shifted_time(x, shift), std::min(timestamp{}, latest), latest);
}

} // namespace overwatch
