#pragma once

#include "messages/time.hpp"
#include "runtime/cli/render/console.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::cli {

/// A metric over time.
struct graph {
  struct point {
    timestamp time; ///< where it begins
    double min = 0;
    double mean = 0;
    double max = 0;
  };

  timestamp from;
  timestamp to;
  milliseconds step{0}; ///< between points
  std::vector<point> points;
  bool bad_below = false; ///< on which side of the limits the bad values are
  std::optional<double> warning;
  std::optional<double> critical;
};

struct graph_space {
  size_t columns = 80;
  size_t rows = 12;    ///< of the picture itself; two more have the axis
  bool unicode = true; ///< false: ASCII only
};

struct graph_text {
  std::string text;
  colour shade = colour::plain;
};

/// The picture, line by line: the means as columns, a dot where the greatest value was higher, the limits as lines, and
/// an axis with times in the zone of this machine. Where nothing is known there is nothing.
std::vector<std::vector<graph_text>> draw(const graph& x, const graph_space& space);

/// `1234567` as `1.23M`; four digits at most.
std::string axis_number(double value);

/// True when the variables of the environment say that the terminal shows UTF-8.
bool shows_unicode();

} // namespace overwatch::cli
