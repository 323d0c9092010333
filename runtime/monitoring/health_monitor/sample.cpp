#include "runtime/monitoring/health_monitor/sample.hpp"

#include "config/text/json.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <ctime>

namespace overwatch::health_monitor {

namespace {

constexpr std::array<std::string_view, 3> level_names{"healthy", "unhealthy", "critical"};

// As Python writes it: readers compare the text of messages.
std::string number_text(double x) {
  constexpr double least_fixed = 1e-4;
  constexpr double most_fixed = 1e16;
  const auto size = std::fabs(x);
  const bool is_fixed = size == 0 || (size >= least_fixed && size < most_fixed);
  std::array<char, 64> buffer{};
  const auto [end, error] = std::to_chars(buffer.data(), buffer.data() + buffer.size(), x,
                                          is_fixed ? std::chars_format::fixed : std::chars_format::scientific);
  std::string result{buffer.data(), error == std::errc{} ? end : buffer.data()};
  return is_fixed && result.find('.') == std::string::npos ? result + ".0" : result;
}

bool is_at(const sample& x, double limit) { return x.critical < x.warning ? x.value <= limit : x.value >= limit; }

} // namespace

std::string_view name_of(level x) { return level_names[static_cast<size_t>(x)]; }

level level_of(const sample& x) {
  if (is_at(x, x.critical))
    return level::critical;
  return is_at(x, x.warning) ? level::unhealthy : level::healthy;
}

alert_change change_of(level now_is, const std::optional<last_alert>& last, timestamp now,
                       std::chrono::seconds cooldown) {
  if (now_is == level::healthy)
    return last && !last->resolved ? alert_change::resolve : alert_change::none;
  // A clock that was set back must not keep alerts back for longer than the cooldown.
  if (!last || now_is > last->severity || now < last->written_at || now - last->written_at > cooldown)
    return alert_change::write;
  return last->resolved ? alert_change::reopen : alert_change::none;
}

std::string message_of(const sample& x) {
  return x.metric + " is " + number_text(x.value) + x.unit + " (threshold: " + number_text(x.warning) + ")";
}

std::string metadata_of(const sample& x) {
  std::string unit;
  append_quoted(unit, x.unit);
  return "{\"current_value\": " + number_text(x.value) + ", \"threshold_warning\": " + number_text(x.warning) +
         ", \"threshold_critical\": " + number_text(x.critical) + ", \"unit\": " + unit + "}";
}

std::string file_time(timestamp time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  const auto whole = std::chrono::system_clock::to_time_t(seconds);
  std::tm parts{};
  gmtime_r(&whole, &parts);
  std::array<char, 40> text{};
  const auto size = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts);
  std::array<char, 16> fraction{};
  std::snprintf(fraction.data(), fraction.size(), ".%06d", static_cast<int>((time - seconds).count()));
  return std::string{text.data(), size} + fraction.data();
}

} // namespace overwatch::health_monitor
