#include "runtime/monitoring/notify/alert_message.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "config/text/iso_time.hpp"
#include "config/text/json.hpp"
#include "config/text/json_member.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <boost/json.hpp>

#include <algorithm>

/// The payload of a task of type `notification`. People read it, too (`overwatch show-task`), so it has names and times
/// in words. Unknown members are ignored, missing ones keep their defaults: tasks outlive a change of the version.
namespace overwatch {

namespace {

namespace json = boost::json;

constexpr size_t told_steps = 8; // of a story, the newest

/// The steps that a payload lists; the rest of a story is in the alert itself.
bool is_told(alert_step x) {
  switch (x) {
  case alert_step::escalated:
  case alert_step::eased:
  case alert_step::repair:
  case alert_step::repaired:
  case alert_step::not_repaired:
  case alert_step::gave_up:
    return true;
  default:
    return false;
  }
}

json::value number(const std::optional<double>& x) { return x ? json::value(*x) : json::value(nullptr); }

json::array story_of(const alert_record& alert) {
  json::array result;
  for (auto i = alert.story.rbegin(); i != alert.story.rend() && result.size() < told_steps; ++i)
    if (is_told(i->step))
      result.insert(result.begin(),
                    json::object{{"time", iso_time(i->time)}, {"step", name_of(i->step)}, {"text", i->text}});
  return result;
}

json::object object_of(const alert_record& x) {
  const auto& limits = x.reading.limits;
  json::object result{{"id", to_string(x.id)},
                      {"monitor", x.monitor},
                      {"resource_type", x.resource_type},
                      {"resource_id", x.resource_id},
                      {"metric", x.metric},
                      {"node", x.node},
                      {"severity", name_of(x.severity)},
                      {"state", name_of(x.state)},
                      {"message", x.message},
                      {"value", number(x.reading.value)},
                      {"unit", x.reading.unit},
                      {"bad_when", limits.side == comparison::above ? "high" : "low"},
                      {"warning", number(limits.warning)},
                      {"critical", number(limits.critical)},
                      {"no_data", x.no_data},
                      {"flapping", x.flapping},
                      {"started_at", iso_time(x.started_at)},
                      {"changed_at", iso_time(x.changed_at)},
                      {"acknowledged_by", x.acknowledged_by}};
  if (x.resolved_at)
    result["resolved_at"] = iso_time(*x.resolved_at);
  if (const auto* end = resolution_of(x)) {
    result["resolution"] = end->text;
    result["resolved_by"] = end->by;
  }
  if (const auto* loss = data_loss_of(x))
    result["data_loss"] = loss->text;
  if (auto run = run_of(x); !run.is_nil())
    result["run"] = to_string(run);
  if (x.metric.empty() && !x.reading.note.empty())
    result["output"] = printable_lines(x.reading.note);
  if (auto story = story_of(x); !story.empty())
    result["story"] = std::move(story);
  return result;
}

// -- reading -------------------------------------------------------------------

/// What `iso_time` wrote.
std::optional<timestamp> time_at(const json::object& object, std::string_view key) {
  return parse_utc_time(text_in(object, key));
}

template <class Enum, size_t N>
Enum name_at(const json::object& object, std::string_view key, const std::array<std::string_view, N>& names,
             Enum otherwise) {
  auto found = std::find(names.begin(), names.end(), text_in(object, key));
  return found == names.end() ? otherwise : static_cast<Enum>(found - names.begin());
}

alert_record alert_of(const json::object& x) {
  alert_record result;
  result.id = parse_task_id(text_in(x, "id")).value_or(task_id{});
  result.monitor = text_in(x, "monitor");
  result.resource_type = text_in(x, "resource_type");
  result.resource_id = text_in(x, "resource_id");
  result.metric = text_in(x, "metric");
  result.node = text_in(x, "node");
  result.severity = name_at(x, "severity", health_status_names, health_status::degraded);
  result.state = name_at(x, "state", alert_state_names, alert_state::open);
  result.message = text_in(x, "message");
  result.reading.metric = result.metric;
  result.reading.value = number_in(x, "value");
  result.reading.unit = text_in(x, "unit");
  result.reading.limits.side = text_in(x, "bad_when") == "low" ? comparison::below : comparison::above;
  result.reading.limits.warning = number_in(x, "warning");
  result.reading.limits.critical = number_in(x, "critical");
  result.no_data = is_true_in(x, "no_data");
  result.flapping = is_true_in(x, "flapping");
  result.started_at = time_at(x, "started_at").value_or(timestamp{});
  result.changed_at = time_at(x, "changed_at").value_or(result.started_at);
  result.resolved_at = time_at(x, "resolved_at");
  result.acknowledged_by = text_in(x, "acknowledged_by");
  result.reading.note = text_in(x, "output");
  if (auto run = parse_task_id(text_in(x, "run")))
    result.story.push_back({result.started_at, alert_step::raised, {}, {}, *run});
  for (const auto& entry : array_in(x, "story"))
    if (const auto* step = entry.if_object())
      result.story.push_back({time_at(*step, "time").value_or(timestamp{}),
                              name_at(*step, "step", alert_step_names, alert_step::raised),
                              text_in(*step, "text"),
                              {},
                              {}});
  if (x.contains("data_loss"))
    result.story.push_back({result.changed_at, alert_step::lost_data, text_in(x, "data_loss"), {}, {}});
  if (x.contains("resolution"))
    result.story.push_back(
      {result.changed_at, alert_step::resolved, text_in(x, "resolution"), text_in(x, "resolved_by"), {}});
  return result;
}

alert_context read_context(const json::object& x) {
  alert_context result{text_in(x, "description")};
  for (const auto& tag : array_in(x, "tags"))
    if (const auto text = if_text(tag); text && result.tags.size() < max_context_tags)
      result.tags.emplace_back(*text);
  return result;
}

} // namespace

const alert_context& alert_message::context_of(const alert_record& x) const {
  static const alert_context none;
  const auto found = contexts.find(x.id);
  return found == contexts.end() ? none : found->second;
}

urgency urgency_of(const alert_message& x) {
  auto result = urgency::resolved;
  for (const auto& alert : x.alerts)
    result = std::max(result, urgency_of(alert));
  return result;
}

const alert_entry* resolution_of(const alert_record& x) {
  auto found = std::find_if(x.story.rbegin(), x.story.rend(),
                            [](const auto& entry) { return entry.step == alert_step::resolved; });
  return is_over(x) && found != x.story.rend() ? &*found : nullptr;
}

void sort_for_people(std::vector<alert_record>& alerts) {
  auto place = [](const alert_record& x) {
    // What is not known is less than what is known to be bad.
    auto severity = x.severity == health_status::no_data ? 0 : static_cast<int>(x.severity);
    return std::tuple{is_over(x), -severity, -x.started_at.time_since_epoch().count()};
  };
  std::stable_sort(alerts.begin(), alerts.end(), [&](const auto& x, const auto& y) { return place(x) < place(y); });
}

std::string write_notification(const notification& x) {
  auto alerts = x.alerts;
  sort_for_people(alerts);
  json::array told;
  for (const auto& alert : alerts)
    if (told.size() < max_told_alerts) {
      auto object = object_of(alert);
      if (auto earlier = x.earlier_severity.find(alert.id); earlier != x.earlier_severity.end())
        object["earlier_severity"] = name_of(earlier->second);
      if (const auto context = x.contexts.find(alert.id); context != x.contexts.end()) {
        object["description"] = context->second.description;
        object["tags"] = json::value_from(context->second.tags);
      }
      told.emplace_back(std::move(object));
    }
  json::object result{{"receiver", x.receiver}, {"group", x.group}, {"reason", x.reason}};
  if (!x.destination.is_nil())
    result["destination"] = to_string(x.destination);
  if (told.size() < alerts.size())
    result["left_out"] = alerts.size() - told.size();
  result["alerts"] = std::move(told);
  return json_of(result);
}

std::string restrict_notification(std::string_view payload, const std::vector<std::string>& addresses) {
  json::object content;
  parse_payload(payload, content);
  content["only_to"] = json::value_from(addresses);
  return json_of(content);
}

std::string read_notification(std::string_view payload, alert_message& x) {
  json::object content;
  if (auto wrong = parse_payload(payload, content); !wrong.empty())
    return wrong;
  x.receiver = text_in(content, "receiver");
  x.group = text_in(content, "group");
  x.reason = text_in(content, "reason");
  x.destination = parse_task_id(text_in(content, "destination")).value_or(task_id{});
  x.left_out = static_cast<uint64_t>(std::max(0.0, number_in(content, "left_out").value_or(0)));
  for (const auto& alert : array_in(content, "alerts"))
    if (const auto* object = alert.if_object(); object != nullptr && x.alerts.size() < max_told_alerts) {
      const auto& added = x.alerts.emplace_back(alert_of(*object));
      x.contexts[added.id] = read_context(*object);
      if (auto earlier = name_at(*object, "earlier_severity", health_status_names, added.severity);
          earlier != added.severity)
        x.earlier_severity[added.id] = earlier;
    }
  for (const auto& address : array_in(content, "only_to"))
    if (const auto* text = address.if_string())
      x.only_to.emplace_back(text->data(), text->size());
  if (x.receiver.empty())
    return "payload.receiver must name a configured receiver";
  if (x.alerts.empty())
    return "payload.alerts must contain at least one alert";
  return {};
}

} // namespace overwatch
