#pragma once

#include "actors/seams/series_command.hpp"
#include "messages/monitor.hpp"
#include "runtime/monitoring/series/point_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace overwatch {

struct sample {
  int64_t time_us = 0;
  double value = 0;
};
inline bool operator<(const sample& x, const sample& y) {
  return std::tie(x.time_us, x.value) < std::tie(y.time_us, y.value);
}
template <class Inspector>
Inspector::result_type inspect(Inspector& f, sample& x) {
  return f(x.time_us, x.value);
}

/// The name of a metric in keys. No name is a prefix of another.
std::string metric_key(const std::string& resource_type, const std::string& resource_id, const std::string& metric);

/// Sorted samples as points of level 0.
std::vector<point> points_of(const std::vector<sample>& samples);

/// Sorted points of level `from` as points of the same or a coarser level.
std::vector<point> downsample(const std::vector<point>& points, size_t from, size_t to);

/// The points in `bytes`, which may be empty.
std::vector<point> decoded_points(std::string_view bytes);

/// All points that one source has of a metric. A slot is the sum of every part that has it.
struct metric_history {
  std::string unit;
  std::map<std::pair<uint8_t, int64_t>, std::string> blocks; ///< encoded points, by level and end of the window
  std::vector<point> tail;                                   ///< of level 1, and not in the blocks of levels 1 and 2
  std::vector<point> recent;                                 ///< of level 0, and in nothing else

  /// Chooses the resolution, and computes the points and the forecast.
  series_reply query(const series_request& x) const;
};

} // namespace overwatch
