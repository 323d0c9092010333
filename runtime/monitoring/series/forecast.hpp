#pragma once

#include "messages/time.hpp"

#include <chrono>
#include <optional>
#include <string_view>
#include <vector>

namespace overwatch {

struct trend_value {
  timestamp time;
  double value = 0;
};

/// What a forecast looks back at.
inline constexpr std::chrono::hours forecast_basis{6};

/// True for metrics that have an end to grow towards: shares of space, memory and the like (to 100 %), and free space
/// (to 0).
bool has_end(std::string_view metric, std::string_view unit);

/// When a metric that has an end arrives there, if it goes on as in `values` (sorted, about one for 5 minutes). A
/// single clean-up or jump does not count. Nothing when less than 3 hours are known, it does not steadily grow, more
/// than 20 % or 20 GB are free (it is too early to worry, and something may clean up), or it would take longer than a
/// week.
std::optional<timestamp> forecast_end(std::string_view metric, std::string_view unit,
                                      const std::vector<trend_value>& values);

} // namespace overwatch
