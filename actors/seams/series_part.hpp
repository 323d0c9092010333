#pragma once

#include "messages/monitor.hpp"

#include <cstdint>

namespace overwatch {

/// The points of a metric that one source recorded. A source is a data directory: it keeps its id across restarts and
/// restores. Parts of different sources add up; parts of the same source are copies.
struct series_part {
  /// The version of the part that the source itself returns. Only that part has raw and unreplicated points.
  static constexpr uint64_t original = UINT64_MAX;

  uint64_t source = 0;
  uint64_t version = 0; ///< the copy with the highest version is the most complete
  series_reply series;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_part& x) {
  return f(x.source, x.version, x.series);
}

} // namespace overwatch
