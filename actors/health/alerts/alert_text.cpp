#include "actors/health/alerts/alert_text.hpp"

#include "config/text/number.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>

namespace overwatch {

namespace {

std::string with_unit(double value, const std::string& unit) {
  auto text = short_number(value);
  return unit.empty() || unit == "bool" ? text : text + ' ' + unit;
}

} // namespace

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
    beyond = (above ? " (threshold " : " (lower threshold ") + with_unit(*limit, x.unit) + ')';
  else if (limit) // it came back, and not far enough
    beyond = " (recovering, but still near the threshold " + with_unit(*limit, x.unit) + ')';
  return title + ": " + x.metric + " = " + with_unit(*x.value, x.unit) + beyond + note;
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
