#include "http/compat/heady/answers.hpp"
#include "http/compat/heady/services.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/compat_service.hpp"

#include <algorithm>

/// `/api/monitoring`: metrics of the machine, services and alerts, as Heady's clients know them.
namespace overwatch::http::heady {

namespace {

constexpr const char* machine_monitor = "system";
constexpr milliseconds shortest_interval{1'000};
constexpr milliseconds longest_interval = std::chrono::hours{24};
constexpr size_t metadata_bytes = 64 * 1024;
constexpr uint32_t usual_alerts = 100; // in one answer
constexpr uint32_t most_alerts = 1'000;

response success() { return json_response(R"({"success":true})"); }

response show_latest(service& s, const request&) {
  auto sample = compat_of(s).heady_desk.machine.latest();
  if (!sample)
    return json_response(R"({"message":"No metrics available yet"})");
  response out;
  append_metrics(out.body, *sample);
  return out;
}

response show_history(service& s, const request& x) {
  error_list errors;
  int64_t since = 0;
  int64_t limit = 100;
  x.parameters.read_integer("since", 0, INT64_MAX / 1000, since, errors);
  x.parameters.read_integer("limit", 1, INT32_MAX, limit, errors);
  if (!errors.empty())
    return refusal(400, errors.summary());
  std::optional<timestamp> from;
  if (since > 0)
    from = timestamp{milliseconds{since}};
  auto samples = compat_of(s).heady_desk.machine.history(from, static_cast<size_t>(limit));
  response out;
  object_writer json{out.body};
  json.array("metrics", samples, append_metrics);
  json.integer("count", samples.size()).close();
  return out;
}

// -- services ----------------------------------------------------------------------

response list_services(service& s, const request&) {
  auto services = find_services(s.gateway, s.options.request_timeout);
  if (!services)
    return error_response(services.error());
  response out;
  object_writer json{out.body};
  json.array("services", *services, append_service);
  json.integer("count", services->size()).close();
  return out;
}

response show_service(service& s, const request& x) {
  auto services = find_services(s.gateway, s.options.request_timeout, x.values.front());
  if (!services)
    return error_response(services.error());
  if (services->empty())
    return refusal(404, "Service not found");
  response out;
  append_service(out.body, services->front());
  return out;
}

// What the program says, with the message and the time in it.
std::string metadata_of(const json::object& body) {
  const auto* given = find_member(body, "metadata");
  json::object out;
  if (given != nullptr && given->is_object())
    out = given->as_object();
  if (const auto* message = find_member(body, "message"))
    out["message"] = *message;
  out["lastUpdate"] = to_ms(now());
  return json_of(out);
}

response set_service(service& s, const request& x) {
  const auto& name = x.values.front();
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  const auto* status = find_member(body, "status");
  auto metadata = metadata_of(body);
  if (name.size() > task_limits::label_bytes || metadata.size() > metadata_bytes)
    return refusal(400, "a name has at most 256 bytes, and what is said of it 64 KiB");
  if (status != nullptr && !if_text(*status))
    return refusal(400, "Invalid status");
  auto word = text_member(body, "status").value_or("");
  if (auto error = tell_service(s.gateway, s.options.request_timeout, name, word, metadata)) {
    auto why = describe(error);
    return why.code == ec::invalid ? refusal(400, why.message) : error_response(error);
  }
  return success();
}

// -- alerts ------------------------------------------------------------------------

response list_alerts_of_heady(service& s, const request& x) {
  alerts_request wanted;
  wanted.limit = usual_alerts;
  if (auto refused = read_limit(x, most_alerts, wanted.limit))
    return std::move(*refused);
  if (x.parameters.text("active") != "true")
    wanted.states = {alert_state::open, alert_state::acknowledged, alert_state::resolved};
  auto page = s.ask<alert_page>(std::move(wanted));
  if (!page)
    return error_response(page.error());
  std::reverse(page->alerts.begin(), page->alerts.end()); // oldest first
  response out;
  object_writer json{out.body};
  json.array("alerts", page->alerts, append_alert);
  json.integer("count", page->alerts.size()).close();
  return out;
}

response resolve_alert_of_heady(service& s, const request& x) {
  auto id = parse_task_id(x.values.front());
  if (!id)
    return refusal(404, no_open_alert);
  auto alert = s.ask<alert_record>(change_alert_request{*id, alert_action::resolve, author(x.who, {}), {}});
  if (alert)
    return success();
  auto code = describe(alert.error()).code;
  return code == ec::not_found || code == ec::conflict ? refusal(404, no_open_alert) : error_response(alert.error());
}

// -- start and stop ------------------------------------------------------------------

response show_monitoring(service& s, const request&) {
  auto terms = ask_terms(s.gateway, compat_of(s).compat.heady.interval, s.options.request_timeout);
  if (!terms)
    return error_response(terms.error());
  alerts_request newest;
  newest.limit = 1;
  auto alerts = s.ask<alert_page>(newest);
  if (!alerts)
    return error_response(alerts.error());
  auto services = find_services(s.gateway, s.options.request_timeout);
  if (!services)
    return error_response(services.error());
  response out;
  object_writer{out.body}
    .boolean("isMonitoring", terms->running)
    .integer("metricsCount", compat_of(s).heady_desk.machine.count())
    .integer("activeAlerts", alerts->open)
    .integer("services", services->size())
    .close();
  return out;
}

// Changes the cluster's monitor of its machines. None: the interval stays.
caf::error change_monitoring(service& s, const caller& who, bool running, std::optional<milliseconds> interval) {
  auto reply = s.ask<monitors_reply>(monitors_request{machine_monitor});
  if (!reply)
    return std::move(reply.error());
  monitor_definition x;
  if (!reply->monitors.empty())
    x = reply->monitors.front().definition;
  x.paused = !running;
  x.interval = interval.value_or(x.interval);
  auto stored = s.ask<monitor_record>(put_monitor_request{machine_monitor, std::move(x), author(who, {})});
  if (!stored)
    return std::move(stored.error());
  compat_of(s).heady_desk.machine.hurry();
  return {};
}

response start_monitoring(service& s, const request& x) {
  json::object body;
  if (auto refused = read_members(x, body))
    return std::move(*refused);
  auto interval = usual_terms(compat_of(s).compat.heady.interval).interval;
  if (const auto* given = find_member(body, "intervalMs")) {
    auto number = overwatch::number_of(*given);
    if (!number || !(*number > 0) || *number > static_cast<double>(longest_interval.count()))
      return refusal(400, "intervalMs has to be a number of milliseconds, at most a day");
    interval = std::max(milliseconds{static_cast<int64_t>(*number)}, shortest_interval);
  }
  if (auto error = change_monitoring(s, x.who, true, interval))
    return refusal(error, "");
  response out;
  object_writer{out.body}.boolean("success", true).integer("intervalMs", interval.count()).close();
  return out;
}

response stop_monitoring(service& s, const request& x) {
  if (auto error = change_monitoring(s, x.who, false, std::nullopt))
    return refusal(error, "");
  return success();
}

} // namespace

std::vector<route> monitoring_routes() {
  constexpr auto standard = purpose::standard;
  constexpr auto health = purpose::health;
  std::vector<route> rows{
    route{"GET", "/api/monitoring/metrics/latest", needs::viewer, limited<health, show_latest>}
      .named("headyLatestMetrics", "Get the latest machine metrics (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyLatestMetricsResponse", "The latest sample."),
    route{"GET", "/api/monitoring/metrics/history", needs::viewer, limited<standard, show_history>}
      .named("headyMetricsHistory", "Get the history of machine metrics (Heady API)")
      .takes(in_query("since", "integer", "Unix time in milliseconds.").at_least(0))
      .takes(in_query("limit", "integer", "Maximum number of items.").between(1, 2147483647).by_default("100"))
      .ignores_unknown_parameters()
      .returns(200, "HeadyMetricsHistoryResponse", "Samples, oldest first."),
    route{"GET", "/api/monitoring/services", needs::viewer, limited<health, list_services>}
      .named("headyServices", "List services (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyServicesResponse", "Services."),
    route{"GET", "/api/monitoring/services/{name}", needs::viewer, limited<health, show_service>}
      .named("headyService", "Get a service (Heady API)")
      .takes(in_path("name", "string", "Service name."))
      .ignores_unknown_parameters()
      .returns(200, "HeadyService", "The service.")
      .fails_with({404}),
    route{"POST", "/api/monitoring/services/{name}/status", needs::operator_, writing<standard, set_service>}
      .named("headySetService", "Report a service's status (Heady API)")
      .takes(in_path("name", "string", "Service name."))
      .ignores_unknown_parameters()
      .needs_body("HeadySetServiceRequest")
      .example(R"({"status": "degraded", "message": "slow"})")
      .returns(200, R"({"type": "object", "required": ["success"], "properties": {"success": {"const": true}}})",
               "The status was recorded.")
      .fails_with({507})
      .unaudited(),
    route{"GET", "/api/monitoring/alerts", needs::viewer, limited<standard, list_alerts_of_heady>}
      .named("headyAlerts", "List alerts (Heady API)")
      .takes(in_query("active", "string", "`true` omits resolved alerts."))
      .takes(in_query("limit", "integer", "Maximum number of items, capped at 1,000.")
               .between(1, 2147483647)
               .by_default("100"))
      .ignores_unknown_parameters()
      .returns(200, "HeadyAlertsResponse", "The newest alerts, oldest first."),
    route{"POST", "/api/monitoring/alerts/{id}/resolve", needs::operator_, writing<standard, resolve_alert_of_heady>}
      .named("headyResolveAlert", "Resolve an alert (Heady API)")
      .takes(in_path("id", "string", "Alert id."))
      .ignores_unknown_parameters()
      .returns(200, R"({"type": "object", "required": ["success"], "properties": {"success": {"const": true}}})",
               "The alert is resolved.")
      .fails_with({404, 507}),
    route{"GET", "/api/monitoring/status", needs::viewer, limited<health, show_monitoring>}
      .named("headyMonitoring", "Get the status of machine monitoring (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyMonitoringResponse", "The monitoring status."),
    route{"POST", "/api/monitoring/start", needs::operator_, writing<standard, start_monitoring>}
      .named("headyStartMonitoring", "Start machine monitoring (Heady API)")
      .details("Updates the cluster's `system` monitor.")
      .ignores_unknown_parameters()
      .allows_body(R"({"type": "object", "properties": {"intervalMs": {"type": "number", "default": 5000}}})")
      .example(R"({"intervalMs": 10000})")
      .returns(200, "HeadyStartMonitoringResponse", "Monitoring is running.")
      .fails_with({507}),
    route{"POST", "/api/monitoring/stop", needs::operator_, writing<standard, stop_monitoring>}
      .named("headyStopMonitoring", "Stop machine monitoring (Heady API)")
      .details("Pauses the cluster's `system` monitor, which then raises no alerts.")
      .ignores_unknown_parameters()
      .returns(200, R"({"type": "object", "required": ["success"], "properties": {"success": {"const": true}}})",
               "Monitoring is stopped.")
      .fails_with({507}),
  };
  return tagged("dialects", std::move(rows));
}

} // namespace overwatch::http::heady
