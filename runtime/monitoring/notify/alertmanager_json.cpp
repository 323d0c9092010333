#include "runtime/monitoring/notify/alertmanager_json.hpp"

#include "config/text/digits.hpp"
#include "config/text/json.hpp"
#include "config/text/number.hpp"
#include "config/text/strings.hpp"
#include "messages/fnv1a.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cctype>

namespace overwatch {

namespace {

namespace json = boost::json;

constexpr const char* no_time = "0001-01-01T00:00:00Z"; // Go's zero, which firing alerts have as their end

label_map annotations_of(const alert_record& x, const std::string& api, const alert_context& context) {
  label_map result{{"summary", headline_of(x)}, {"description", details_of(x, api, context)}};
  if (!context.tags.empty())
    result["tags"] = one_line(strings::join(context.tags, ","));
  if (!x.node.empty())
    result["node"] = one_line(x.node);
  if (x.reading.value)
    result["value"] = short_number(*x.reading.value) + x.reading.unit;
  return result;
}

/// What all of them have, with the same value.
label_map common_of(const std::vector<label_map>& all) {
  if (all.empty())
    return {};
  auto result = all.front();
  for (const auto& one : all)
    for (auto i = result.begin(); i != result.end();) {
      auto found = one.find(i->first);
      i = found != one.end() && found->second == i->second ? std::next(i) : result.erase(i);
    }
  return result;
}

json::object object_of(const label_map& labels) {
  json::object result;
  for (const auto& [name, value] : labels)
    result[name] = value;
  return result;
}

std::string page_of(const alert_record& x, const std::string& api) {
  return api.empty() || x.id.is_nil() ? std::string{} : api + "/api/overwatch/alerts/" + to_string(x.id);
}

/// Text in double quotes, as Go writes it.
std::string in_quotes(std::string_view text) {
  std::string result{"\""};
  for (char c : one_line(text)) {
    if (c == '"' || c == '\\')
      result += '\\';
    result += c;
  }
  return result + "\"";
}

std::string tag_label(std::string tag) {
  std::replace_if(
    tag.begin(), tag.end(), [](unsigned char c) { return c > 127 || std::isalnum(c) == 0; }, '_');
  return "tag_" + tag;
}

json::object api_alert(const alert_record& x, const label_map& labels, timestamp end, const std::string& api,
                       const alert_context& context) {
  json::object result{{"labels", object_of(labels)},
                      {"annotations", object_of(annotations_of(x, api, context))},
                      {"startsAt", iso_time(x.started_at)},
                      {"endsAt", iso_time(std::max(end, x.started_at))}};
  if (auto page = page_of(x, api); !page.empty())
    result["generatorURL"] = page;
  return result;
}

} // namespace

label_map labels_of(const alert_record& x, health_status severity, label_style style, const alert_context& context) {
  label_map result{{"alertname", x.metric.empty() ? "resource_unhealthy" : one_line(x.metric)},
                   {"severity", std::string{name_of(severity)}},
                   {"resource_type", one_line(x.resource_type)},
                   {"resource", one_line(x.resource_id)},
                   {"monitor", one_line(x.monitor)},
                   {"node", x.resource_type == "schedule" ? one_line(x.node) : ""}}; // it has one alert per node
  if (style == label_style::standard) {
    result["state"] = name_of(severity);
    result["severity"] = name_of(urgency_of(severity));
    for (const auto& tag : context.tags)
      result[tag_label(tag)] = "true";
  }
  for (auto i = result.begin(); i != result.end();)
    i = i->second.empty() ? result.erase(i) : std::next(i); // Alertmanager has none that are empty
  return result;
}

std::string fingerprint_of(const label_map& labels) {
  constexpr char separator = '\xFF';
  fnv1a hash;
  for (const auto& [name, value] : labels)
    hash.add(name).add(separator).add(value).add(separator);
  return strings::lower(strings::hex(hash.value(), 16));
}

std::string webhook_body(const alert_message& x, const std::string& api, label_style style) {
  json::array alerts;
  std::vector<label_map> labels;
  std::vector<label_map> annotations;
  auto add = [&](const alert_record& alert) {
    labels.push_back(labels_of(alert, alert.severity, style, x.context_of(alert)));
    annotations.push_back(annotations_of(alert, api, x.context_of(alert)));
    alerts.push_back(json::object{
      {"status", is_over(alert) ? "resolved" : "firing"},
      {"labels", object_of(labels.back())},
      {"annotations", object_of(annotations.back())},
      {"startsAt", iso_time(alert.started_at)},
      {"endsAt", is_over(alert) ? iso_time(alert.resolved_at.value_or(alert.changed_at)) : std::string{no_time}},
      {"generatorURL", page_of(alert, api)},
      {"fingerprint", fingerprint_of(labels_of(alert, alert.severity))}});
  };
  for (const auto& alert : x.alerts)
    add(alert);
  for (auto alert : x.alerts) // its earlier severity has another fingerprint, which ends here
    if (auto earlier = x.earlier_severity.find(alert.id); earlier != x.earlier_severity.end()) {
      alert.severity = earlier->second;
      alert.state = alert_state::resolved;
      add(alert);
    }
  auto firing = !std::all_of(x.alerts.begin(), x.alerts.end(), is_over);
  return json_of(json::object{{"receiver", x.receiver},
                              {"status", firing ? "firing" : "resolved"},
                              {"alerts", std::move(alerts)},
                              {"groupLabels", json::object{{"group", one_line(x.group)}}},
                              {"commonLabels", object_of(common_of(labels))},
                              {"commonAnnotations", object_of(common_of(annotations))},
                              {"externalURL", api},
                              {"version", "4"},
                              {"groupKey", "{}:{group=" + in_quotes(x.group) + "}"},
                              {"truncatedAlerts", x.left_out}});
}

std::string alertmanager_body(const alert_message& x, timestamp now, const std::string& api, label_style style) {
  json::array result;
  for (const auto& alert : x.alerts) {
    const auto& context = x.context_of(alert);
    auto end = is_over(alert) ? alert.resolved_at.value_or(now) : now + alertmanager_patience;
    result.push_back(api_alert(alert, labels_of(alert, alert.severity, style, context), end, api, context));
    if (auto earlier = x.earlier_severity.find(alert.id); earlier != x.earlier_severity.end())
      result.push_back(
        api_alert(alert, labels_of(alert, earlier->second, style, context), alert.changed_at, api, context));
  }
  return json_of(result);
}

} // namespace overwatch
