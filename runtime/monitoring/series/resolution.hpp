#pragma once

#include "messages/monitor.hpp"
#include "runtime/monitoring/series/levels.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace overwatch {

/// From which level a request is answered, and in which steps. Times in milliseconds since 1970.
struct resolution {
  size_t level = 0;
  int64_t first = 0; ///< slot of the level
  int64_t last = 0;
  int64_t step_ms = 0; ///< a multiple of the level's width; points begin at its multiples
};

/// `begins` says since when each level has something. Takes the coarsest level that serves the step just as well, and a
/// longer step where there would be too many points or the finer slots are gone. Nothing when nothing is asked for.
std::optional<resolution> choose_resolution(const series_request& x,
                                            const std::array<std::optional<int64_t>, series_levels.size()>& begins);

} // namespace overwatch
