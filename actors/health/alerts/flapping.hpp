#pragma once

#include "messages/time.hpp"

#include <cstdint>

namespace overwatch {

/// How often a state changed lately, after Icinga: of the last 20 looks those count that found another state than the
/// one before, newer ones more. It flaps above 30 %, until that is below 25 %, or until the state
/// has not changed for `flapping_ends_after`.
struct flap_memory {
  uint32_t changes = 0; ///< a bit for each look, the newest in the lowest
  bool flaps = false;
  timestamp counted_until; ///< looks are known by the time that they take; nobody reports those that find nothing new
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, flap_memory& x) {
  return f(x.changes, x.flaps, x.counted_until);
}

/// Counts the looks until now, one each `interval`; the newest found a change, or none did.
void count_looks(flap_memory& x, bool changed, milliseconds interval, timestamp now);

/// 0 to 99.
double percent_of_changes(const flap_memory& x);

inline constexpr uint32_t flap_looks = 20;
inline constexpr double flapping_above = 30;
inline constexpr double steady_below = 25;
inline constexpr auto flapping_ends_after = std::chrono::minutes{15}; ///< without a change, whatever the interval

} // namespace overwatch
