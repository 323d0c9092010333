#pragma once

#include "actors/seams/series_store.hpp"
#include "messages/error_code.hpp"

#include <algorithm>
#include <cmath>
#include <random>
#include <string>
#include <vector>

namespace overwatch::test {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

/// A midnight in UTC, and a whole hour, five minutes and ten seconds.
inline const timestamp start{seconds{1'800'057'600}};

inline series_sample sample_of(timestamp time, double value, const std::string& metric = "cpu_percent",
                               const std::string& unit = "%") {
  return {"system", "here", metric, unit, time, value};
}

inline series_request request_for(timestamp from, timestamp to, milliseconds step = milliseconds{0},
                                  const std::string& metric = "cpu_percent") {
  return {"system", "here", metric, from, to, step};
}

/// The number of samples in all points.
inline uint64_t count_of(const series_reply& x) {
  uint64_t result = 0;
  for (const auto& one : x.points)
    result += one.count;
  return result;
}

/// The load of a machine that people work with: by day and night, with noise that lasts, and peaks.
class busy_machine {
public:
  double cpu_percent(timestamp time) {
    lasting_ = 0.9 * lasting_ + 0.44 * noise_(random_);
    auto day = std::chrono::duration<double>(time.time_since_epoch()).count() / 86'400;
    auto value = (25 + 20 * std::sin(day * 2 * M_PI)) * std::exp(0.35 * lasting_);
    if (random_() % 60 == 0)
      value += 40;
    return std::clamp(value, 0.3, 100.0);
  }

private:
  std::mt19937_64 random_{1};
  std::normal_distribution<> noise_;
  double lasting_ = 0;
};

} // namespace overwatch::test
