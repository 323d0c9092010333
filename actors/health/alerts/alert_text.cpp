#include "actors/health/alerts/alert_text.hpp"

#include "config/text/number.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr double longest_in_seconds = 120;
constexpr double longest_span = 1e12; // seconds
constexpr double size_step = 1'024;

// The web UI has the same list in views/values.js.
constexpr std::array<std::pair<std::string_view, const char*>, 6> suffix_units{
  {{"_bytes", "B"}, {"_mb", "MB"}, {"_ms", "ms"}, {"_percent", "%"}, {"_s", "s"}, {"_seconds", "s"}}};

/// The end of the metric's name that is a unit, and that unit. A rate such as `requests_per_s` has none.
std::pair<std::string_view, const char*> unit_suffix(std::string_view metric) {
  const auto at = metric.rfind('_');
  if (at != std::string_view::npos && at > 0 && metric.find("_per_") == std::string_view::npos)
    for (const auto& x : suffix_units)
      if (metric.substr(at) == x.first)
        return x;
  return {{}, ""};
}

bool is_long_span(double value, const std::string& unit) {
  return unit == "s" && value >= longest_in_seconds && value < longest_span;
}

bool is_large_size(double value, const std::string& unit) {
  return (unit == "MB" || unit == "B") && value >= size_step;
}

std::string large_size_text(double bytes) {
  for (const auto* unit : {" kB", " MB"})
    if ((bytes /= size_step) < size_step)
      return short_number(bytes) + unit;
  return short_number(bytes / size_step) + " GB";
}

/// In its two largest units.
std::string span_text(int64_t seconds) {
  constexpr std::array<std::pair<int64_t, const char*>, 4> units{
    {{86'400, " d"}, {3'600, " h"}, {60, " min"}, {1, " s"}}};
  const auto* large = std::find_if(units.begin(), units.end() - 2, [&](const auto& x) { return seconds >= x.first; });
  const auto* small = std::next(large);
  const auto rest = seconds % large->first / small->first;
  return std::to_string(seconds / large->first) + large->second +
         (rest == 0 ? "" : ' ' + std::to_string(rest) + small->second);
}

} // namespace

std::string amount_text(double value, const std::string& unit) {
  if (is_long_span(value, unit))
    return span_text(static_cast<int64_t>(value));
  if (is_large_size(value, unit))
    return large_size_text(unit == "MB" ? value * size_step * size_step : value);
  return short_number(value) + (unit.empty() || unit == "bool" ? "" : ' ' + unit);
}

std::string shown_unit(const metric_reading& x) { return x.unit.empty() ? unit_suffix(x.metric).second : x.unit; }

std::string metric_label(const metric_reading& x) {
  const auto [suffix, unit] = unit_suffix(x.metric);
  const auto value = x.value.value_or(0);
  const auto misleads = shown_unit(x) == unit && (is_long_span(value, unit) || is_large_size(value, unit));
  return misleads ? x.metric.substr(0, x.metric.size() - suffix.size()) : x.metric;
}

std::string cut(std::string text, size_t bytes) {
  text.resize(front_bytes(text, bytes).size());
  return text;
}

std::string title_of(const std::string& resource_type, const std::string& resource_id) {
  return resource_type + ' ' + resource_id;
}

std::string sentence_of(const resource_state& resource, const metric_reading& x) {
  auto title = title_of(resource.resource_type, resource.resource_id);
  auto note = x.note.empty() ? "" : ": " + x.note;
  if (!x.value || x.status == health_status::no_data)
    return "no data for " + x.metric + " of " + title + note;
  auto limit = x.status == health_status::critical   ? x.limits.critical
               : x.status == health_status::degraded ? x.limits.warning
                                                     : std::nullopt;
  auto above = x.limits.side == comparison::above;
  const auto unit = shown_unit(x);
  std::string beyond;
  if (limit && (above ? *x.value >= *limit : *x.value <= *limit))
    beyond = (above ? " (threshold " : " (lower threshold ") + amount_text(*limit, unit) + ')';
  else if (limit) // it came back, and not far enough
    beyond = " (recovering, but still near the threshold " + amount_text(*limit, unit) + ')';
  return title + ": " + metric_label(x) + " = " + amount_text(*x.value, unit) + beyond + note;
}

const alert_entry* data_loss_of(const alert_record& x) {
  const auto found = std::find_if(x.story.rbegin(), x.story.rend(), [](const alert_entry& entry) {
    return entry.step == alert_step::raised || entry.step == alert_step::lost_data;
  });
  return x.no_data && found != x.story.rend() && found->step == alert_step::lost_data ? &*found : nullptr;
}

std::string take_run_output(resource_state& x) {
  const auto end = x.problem.find('\n');
  if (end == std::string::npos || x.resource_type != name_of(monitor_kind::heartbeat))
    return {};
  auto output = x.problem.substr(end + 1);
  x.problem.resize(end);
  return output;
}

std::string sentence_of(const resource_state& x) {
  auto what = title_of(x.resource_type, x.resource_id);
  if (x.status == health_status::no_data)
    return "no data for " + what + (x.problem.empty() ? "" : ": " + x.problem);
  if (x.problem.rfind(x.resource_id + ':', 0) == 0) // it names itself
    return x.resource_type + ' ' + x.problem;
  return what + (x.problem.empty() ? " is " + std::string{name_of(x.status)} : ": " + x.problem);
}

} // namespace overwatch
