#include "config/text/duration_text.hpp"

#include "config/text/text_file.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string>

namespace overwatch {

namespace {

constexpr double longest_ms = 100.0 * 365 * 86400e3;

struct duration_unit {
  std::string_view name;
  double milliseconds;
};

constexpr std::array<duration_unit, 7> usual_units{
  {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"min", 60e3}, {"h", 3600e3}, {"d", 86400e3}, {"w", 7 * 86400e3}}};
constexpr std::array<duration_unit, 2> iso_date_units{{{"D", 86400e3}, {"W", 7 * 86400e3}}};
constexpr std::array<duration_unit, 3> iso_clock_units{{{"S", 1e3}, {"M", 60e3}, {"H", 3600e3}}};
constexpr std::string_view number_characters = "0123456789.";

// The sum of `1h30m` in milliseconds; nothing when a part is no number with one of the units.
template <size_t N>
std::optional<double> sum_of(std::string_view text, const std::array<duration_unit, N>& units,
                             bool allows_spaces = false) {
  double sum = 0;
  while (!text.empty()) {
    double number = 0;
    auto digits = std::min(text.find_first_not_of(number_characters), text.size());
    auto read = std::from_chars(text.data(), text.data() + digits, number, std::chars_format::fixed);
    if (read.ec != std::errc{} || read.ptr != text.data() + digits)
      return std::nullopt;
    text.remove_prefix(digits);
    const auto written = text.substr(0, text.find_first_of(number_characters));
    const auto name = allows_spaces ? trim_whitespace(written) : written;
    auto unit = std::find_if(units.begin(), units.end(), [&](const duration_unit& x) { return x.name == name; });
    if (unit == units.end())
      return std::nullopt;
    sum += number * unit->milliseconds;
    text.remove_prefix(written.size());
  }
  return sum;
}

// `P1DT2H`, as ISO 8601 and Java write it. Months and years have no length of their own.
std::optional<double> sum_of_iso(std::string_view text) {
  auto clock = text.find('T');
  auto days = sum_of(text.substr(0, clock), iso_date_units);
  auto rest = clock == std::string_view::npos ? std::optional{0.0} : sum_of(text.substr(clock + 1), iso_clock_units);
  if (text.empty() || text.back() == 'T' || !days || !rest)
    return std::nullopt;
  return *days + *rest;
}

} // namespace

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  text = trim_whitespace(text);
  if (text.starts_with('+'))
    text.remove_prefix(1);
  if (text.empty())
    return std::nullopt;
  auto is_number = text.find_first_not_of(number_characters) == std::string_view::npos;
  auto sum = is_number             ? sum_of(std::string{text} + "s", usual_units)
             : text.front() == 'P' ? sum_of_iso(text.substr(1))
                                   : sum_of(text, usual_units, true);
  if (!sum || *sum > longest_ms)
    return std::nullopt;
  return std::chrono::milliseconds{std::llround(*sum)};
}

std::string duration_in_words(std::chrono::milliseconds x) {
  const auto count = x.count();
  if (constexpr int64_t day = 86'400'000; count > day && count % day == 0)
    return std::to_string(count / day) + " days";
  return count % 1'000 == 0 ? std::to_string(count / 1'000) + " s" : std::to_string(count) + " ms";
}

} // namespace overwatch
