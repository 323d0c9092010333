#include "runtime/monitoring/series/forecast.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace overwatch {

namespace {

using namespace std::chrono_literals;

constexpr auto least_known = 3h;
constexpr auto farthest = 7 * 24h;
constexpr auto stride = 60min;       // growth is measured over an hour each: one event is in few of them
constexpr auto tolerance = 10min;    // by which two values may miss an hour
constexpr double steady_share = 0.7; // of the hours have to show growth
constexpr double least_free_percent = 20;
constexpr double least_free_mb = 20 * 1024;

// `word` between underscores or at the ends.
bool has_word(std::string_view text, std::string_view word) {
  for (size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    auto end = at + word.size();
    if ((at == 0 || text[at - 1] == '_') && (end == text.size() || text[end] == '_'))
      return true;
  }
  return false;
}

template <size_t N>
bool has_any_word(std::string_view text, const std::array<std::string_view, N>& words) {
  return std::any_of(words.begin(), words.end(), [&](auto word) { return has_word(text, word); });
}

bool is_free_space(std::string_view metric) {
  return has_any_word(metric, std::array<std::string_view, 3>{"free", "available", "left"});
}

// How many MB a unit is; 0: it is no amount of data.
double megabytes(std::string_view unit) {
  constexpr std::array<std::pair<std::string_view, double>, 6> units{{{"B", 1.0 / 1024 / 1024},
                                                                      {"bytes", 1.0 / 1024 / 1024},
                                                                      {"KB", 1.0 / 1024},
                                                                      {"MB", 1},
                                                                      {"GB", 1024},
                                                                      {"TB", 1048576}}};
  for (const auto& [name, size] : units)
    if (name == unit)
      return size;
  return 0;
}

} // namespace

bool has_end(std::string_view metric, std::string_view unit) {
  if (is_free_space(metric))
    return unit == "%" || megabytes(unit) > 0;
  constexpr std::array<std::string_view, 9> filling{"used",   "disk", "space",       "storage", "inodes",
                                                    "memory", "swap", "connections", "quota"};
  constexpr std::array<std::string_view, 4> passing{"pressure", "busy", "cpu", "io"};
  return unit == "%" && has_any_word(metric, filling) && !has_any_word(metric, passing);
}

std::optional<timestamp> forecast_end(std::string_view metric, std::string_view unit,
                                      const std::vector<trend_value>& values) {
  if (!has_end(metric, unit) || values.empty() || values.back().time - values.front().time < least_known)
    return std::nullopt;
  auto downwards = is_free_space(metric);
  auto free_of = [&](double value) { return downwards ? value : 100 - value; };
  auto free = free_of(values.back().value);
  auto floor = unit == "%" ? least_free_percent : least_free_mb / megabytes(unit);
  if (free > floor)
    return std::nullopt;
  std::vector<double> losses; // of free space, in a second
  size_t later = 0;
  for (const auto& x : values) {
    while (later < values.size() && values[later].time - x.time < stride - tolerance)
      ++later;
    if (later == values.size())
      break;
    auto passed = std::chrono::duration<double>(values[later].time - x.time).count();
    losses.push_back((free_of(x.value) - free_of(values[later].value)) / passed);
  }
  auto growing = std::count_if(losses.begin(), losses.end(), [](double x) { return x > 0; });
  if (losses.empty() || static_cast<double>(growing) < steady_share * static_cast<double>(losses.size()))
    return std::nullopt;
  auto middle = losses.begin() + static_cast<std::ptrdiff_t>(losses.size() / 2);
  std::nth_element(losses.begin(), middle, losses.end());
  auto seconds = std::max(free, 0.0) / *middle;
  if (seconds > std::chrono::duration<double>(farthest).count())
    return std::nullopt;
  return values.back().time + std::chrono::seconds{std::llround(seconds)};
}

} // namespace overwatch
