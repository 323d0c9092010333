#include "http/compat/heady/answers.hpp"
#include "http/compat/heady/json.hpp"
#include "http/api/health.hpp"
#include "http/json/json_text.hpp"

#include <set>

/// `/api/health` and `/api/metrics`, as Heady's clients know them.
namespace overwatch::http::heady {

namespace {

constexpr const char* own_service = "overwatch";
constexpr std::string_view tool_types = "mcp."; // how the types of tools begin: `mcp.SERVER.TOOL`

// The server that a task type names; empty: it is no tool.
std::string tool_server_of(std::string_view task_type) {
  if (task_type.substr(0, tool_types.size()) != tool_types)
    return {};
  task_type.remove_prefix(tool_types.size());
  return std::string{task_type.substr(0, task_type.find('.'))};
}

response show_own_health(service& s, const request&) {
  auto pools = s.ask<pools_reply>(pools_request{});
  if (!pools)
    return error_response(pools.error());
  std::set<std::string> running;
  for (const auto& pool : pools->pools)
    running.insert(tool_server_of(pool.task_type));
  auto available = running;
  for (const auto& task_type : pools->types_without_handler)
    available.insert(tool_server_of(task_type));
  running.erase("");
  available.erase("");
  response out;
  object_writer json{out.body};
  json.text("status", "ok").text("service", own_service);
  object_writer{json.member("mcp")}
    .texts("available", {available.begin(), available.end()})
    .texts("running", {running.begin(), running.end()})
    .close();
  json.close();
  return out;
}

// The requests that this node has answered.
struct request_sums {
  double requests = 0;
  double errors = 0; // that were the node's fault
  double seconds = 0;
  double timed = 0;

  double average_ms() const { return timed > 0 ? 1000 * seconds / timed : 0; }
};

request_sums sum_requests(const service& s) {
  request_sums out;
  for (const auto& family : s.metrics.families(0))
    for (const auto& sample : family.samples) {
      if (family.type == metric_type::histogram) {
        out.seconds += sample.histogram.sum;
        out.timed += static_cast<double>(sample.histogram.total());
      } else if (family.type == metric_type::counter) {
        auto status = sample.labels.find("status");
        out.requests += sample.value;
        out.errors += status != sample.labels.end() && status->second >= "500" ? sample.value : 0;
      }
    }
  return out;
}

double uptime_ms(const node_status& status) {
  return std::chrono::duration<double, std::milli>(now() - status.started_at).count();
}

response show_summary(service& s, const request&) {
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  auto sums = sum_requests(s);
  auto uptime = static_cast<uint64_t>(std::max(uptime_ms(*status), 0.0));
  response out;
  object_writer json{out.body};
  json.integer("uptime", uptime).integer("totalRequests", sums.requests).integer("totalErrors", sums.errors);
  append_plain_number(json.member("avgResponseTime"), sums.average_ms());
  auto& list = json.member("services");
  list += '[';
  object_writer own{list};
  own.text("service", own_service)
    .text("status", health_of(*status))
    .integer("lastCheck", to_ms(now()))
    .integer("uptime", uptime)
    .integer("requestCount", sums.requests)
    .integer("errorCount", sums.errors);
  append_plain_number(own.member("avgResponseTime"), sums.average_ms());
  own.close();
  list += ']';
  json.close();
  return out;
}

response export_summary(service& s, const request&) {
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return error_response(status.error());
  auto sums = sum_requests(s);
  auto health = health_of(*status);
  std::map<std::string, std::string> labels{{"service", own_service}};
  response out;
  out.content_type = "text/plain; version=0.0.4; charset=utf-8";
  out.body = prometheus_text({
    {"heady_uptime_seconds", "Time since the node started.", metric_type::gauge, {{{}, uptime_ms(*status) / 1000, {}}}},
    {"heady_service_health",
     "1: healthy, 0.5: degraded, 0: unhealthy.",
     metric_type::gauge,
     {{labels,
       health == "healthy"    ? 1.0
       : health == "degraded" ? 0.5
                              : 0.0,
       {}}}},
    {"heady_requests_total", "Requests that were answered.", metric_type::counter, {{labels, sums.requests, {}}}},
    {"heady_errors_total",
     "Requests that the node could not answer as it should.",
     metric_type::counter,
     {{labels, sums.errors, {}}}},
    {"heady_response_time_ms", "Mean time to an answer.", metric_type::gauge, {{labels, sums.average_ms(), {}}}},
  });
  return out;
}

} // namespace

std::vector<route> health_routes() {
  std::vector<route> rows{
    route{"GET", "/api/health", needs::any_role, limited<purpose::health, show_own_health>}
      .named("headyHealth", "Check liveness (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyHealthResponse", "The process is responding."),
    route{"GET", "/api/metrics", needs::viewer, limited<purpose::standard, show_summary>}
      .named("headyMetrics", "Get request metrics (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "HeadyRequests", "Totals since the node started."),
    // A scraper has no rate limit.
    route{"GET", "/api/metrics/prometheus", needs::viewer, export_summary}
      .named("headyPrometheus", "Get request metrics for Prometheus (Heady API)")
      .ignores_unknown_parameters()
      .returns(200, "Text format 0.0.4.")
      .as("text/plain", "string"),
  };
  return tagged("dialects", std::move(rows));
}

} // namespace overwatch::http::heady
