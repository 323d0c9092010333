#include "config/vehicles/pid_average.hpp"

#include <algorithm>
#include <array>
#include <limits>

namespace overwatch::vehicles {

std::optional<average_kind> average_named(std::string_view name) {
  constexpr std::array<std::string_view, 4> names{"AVG", "TAVG", "RAVG", "EWMAF"};
  const auto* found = std::ranges::find(names, name);
  return found == names.end() ? std::nullopt : std::optional{static_cast<average_kind>(found - names.begin())};
}

void pid_history::begin_reading(const std::string& formula, std::chrono::steady_clock::time_point now) {
  if (formula != formula_ || now - now_ > longest_gap) {
    formula_ = formula;
    averages_.clear();
  }
  now_ = now;
}

double pid_history::add(size_t number, average_kind kind, double parameter, double value) {
  if (kind != average_kind::running && (parameter <= 0 || (kind == average_kind::weighted && parameter > 1)))
    return std::numeric_limits<double>::quiet_NaN();
  averages_.resize(std::max(averages_.size(), number + 1));
  auto& x = averages_[number];
  if (kind == average_kind::running || kind == average_kind::weighted) {
    x.count += 1;
    x.mean += (value - x.mean) * (kind == average_kind::running || x.count == 1 ? 1 / x.count : parameter);
    return x.mean;
  }
  x.window.emplace_back(now_, value);
  const auto extent = [&] {
    return kind == average_kind::counted ? static_cast<double>(x.window.size())
                                         : std::chrono::duration<double>{now_ - x.window.front().first}.count();
  };
  while (x.window.size() > 1 && (extent() > parameter || x.window.size() > max_readings))
    x.window.pop_front();
  double sum = 0;
  for (const auto& reading : x.window)
    sum += reading.second;
  return sum / static_cast<double>(x.window.size());
}

} // namespace overwatch::vehicles
