#include "actors/health/alerts/alert_text.hpp"

#include "config/text/number.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr double longest_in_seconds = 120;
constexpr double longest_span = 1e12; // seconds
constexpr double megabytes_per_gigabyte = 1'024;

bool is_long_span(double value, const std::string& unit) {
  return unit == "s" && value >= longest_in_seconds && value < longest_span;
}

bool is_large_size(double value, const std::string& unit) { return unit == "MB" && value >= megabytes_per_gigabyte; }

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
    return short_number(value / megabytes_per_gigabyte) + " GB";
  return short_number(value) + (unit.empty() || unit == "bool" ? "" : ' ' + unit);
}

std::string metric_label(const metric_reading& x) {
  const auto at = x.metric.rfind('_');
  const auto suffix = at == std::string::npos || at == 0 ? "" : x.metric.substr(at);
  const auto value = x.value.value_or(0);
  const auto misleads =
    (suffix == "_s" && is_long_span(value, x.unit)) || (suffix == "_mb" && is_large_size(value, x.unit));
  return misleads ? x.metric.substr(0, at) : x.metric;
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
  std::string beyond;
  if (limit && (above ? *x.value >= *limit : *x.value <= *limit))
    beyond = (above ? " (threshold " : " (lower threshold ") + amount_text(*limit, x.unit) + ')';
  else if (limit) // it came back, and not far enough
    beyond = " (recovering, but still near the threshold " + amount_text(*limit, x.unit) + ')';
  return title + ": " + metric_label(x) + " = " + amount_text(*x.value, x.unit) + beyond + note;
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
