#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch::vehicles {

/// The averaging functions of Torque's equations.
enum class average_kind : uint8_t {
  counted,  ///< `AVG(readings:value)`
  timed,    ///< `TAVG(seconds:value)`
  running,  ///< `RAVG(value)`
  weighted, ///< `EWMAF(weight:value)`
};

std::optional<average_kind> average_named(std::string_view name);

/// The earlier readings that the averages of one formula need. Not thread-safe.
class pid_history {
public:
  static constexpr size_t max_readings = 4096;           ///< in the window of one average
  static constexpr std::chrono::minutes longest_gap{10}; ///< between two readings of one drive

  /// Sets the time of the next `add`. Starts over if the formula has changed, or after a gap above `longest_gap`.
  void begin_reading(const std::string& formula, std::chrono::steady_clock::time_point now);

  /// Adds a value to the formula's average with this number, and returns that average. NaN if `parameter` is not
  /// positive, or is a weight above 1.
  double add(size_t number, average_kind kind, double parameter, double value);

private:
  struct average {
    std::deque<std::pair<std::chrono::steady_clock::time_point, double>> window;
    double mean = 0;
    double count = 0;
  };

  std::string formula_;
  std::chrono::steady_clock::time_point now_;
  std::vector<average> averages_;
};

} // namespace overwatch::vehicles
