#include "http/json/json_text.hpp"
#include "http/api/service.hpp"

/// What is wrong in one answer, in the shape that readers of the health monitor know (`get_health_summary`).
namespace overwatch::http {

namespace {

constexpr milliseconds recent = std::chrono::minutes{5};

struct reading_counts {
  size_t agents = 0;
  size_t workspaces = 0;
  uint64_t recent = 0;
  std::map<std::string, uint64_t> by_status;
};

reading_counts count_readings(const std::vector<monitor_record>& monitors, timestamp now) {
  reading_counts out;
  for (const auto& monitor : monitors)
    for (const auto& resource : monitor.resources) {
      out.agents += resource.resource_type == name_of(monitor_kind::agent) ? 1 : 0;
      out.workspaces += resource.resource_type == name_of(monitor_kind::workspace) ? 1 : 0;
      for (const auto& reading : resource.readings)
        if (reading.time >= now - recent) {
          ++out.recent;
          ++out.by_status[std::string{name_of(reading.status)}];
        }
    }
  return out;
}

// All that are not resolved: there are at most `max_open_alerts`.
caf::expected<std::vector<alert_record>> open_alerts(service& s) {
  std::vector<alert_record> out;
  alerts_request page_request;
  page_request.limit = 1'000;
  do {
    auto page = s.ask<alert_page>(page_request);
    if (!page)
      return page.error();
    std::move(page->alerts.begin(), page->alerts.end(), std::back_inserter(out));
    page_request.before = page->next;
  } while (page_request.before && out.size() < max_open_alerts);
  return out;
}

std::string type_of(const alert_record& x) {
  if (x.no_data)
    return "no_data";
  return x.metric.empty() ? "unhealthy" : x.metric + "_threshold_exceeded";
}

void append_summary_alert(std::string& out, const alert_record& x) {
  object_writer json{out};
  json.text("resource_type", x.resource_type)
    .text("resource_id", x.resource_id)
    .text("alert_type", type_of(x))
    .text("severity", name_of(x.severity))
    .text("message", x.message)
    .time("timestamp", x.started_at)
    .close();
}

response health_summary(service& s, const request&) {
  auto monitors = s.ask<monitors_reply>(monitors_request{});
  if (!monitors)
    return error_response(monitors.error());
  auto alerts = open_alerts(s);
  if (!alerts)
    return error_response(alerts.error());
  auto time = now();
  auto counts = count_readings(monitors->monitors, time);
  response out;
  object_writer json{out.body};
  json.time("timestamp", time)
    .boolean("running", true)
    .integer("monitored_agents", counts.agents)
    .integer("monitored_workspaces", counts.workspaces)
    .integer("recent_metrics_count", counts.recent)
    .map("metrics_by_status", counts.by_status)
    .integer("active_alerts_count", alerts->size());
  json.array("active_alerts", *alerts, append_summary_alert).close();
  return out;
}

} // namespace

std::vector<route> health_summary_routes() {
  return {
    route{"GET", "/api/overwatch/health/summary", needs::viewer, health_summary}
      .named("getHealthSummary", "Get a summary of current problems")
      .tagged("monitors")
      .details("Compatible with HealthMonitor's `get_health_summary`.")
      .returns(200, "HealthSummary", "Counts and open alerts."),
  };
}

} // namespace overwatch::http
