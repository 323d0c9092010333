#include "http/api/health.hpp"

#include "http/json/json_text.hpp"
#include "http/api/service.hpp"

namespace overwatch::http {

namespace {

// A health answer must not wait as long as work does.
constexpr milliseconds health_timeout{2'000};

// The first confirmation comes a moment after the node has a leader. Runs on a request thread.
bool await_current_keys(const service& s) {
  return !s.options.knows_access || s.options.wait_for_access(milliseconds{500}, s.options.knows_access);
}

// A node that refuses requests with an access key is not ready.
caf::expected<node_status> ask_status(service& s) {
  if (auto migration = s.options.migration(); !migration.empty())
    return make_error(ec::unavailable, std::move(migration));
  auto status =
    s.gateway.ask<node_status>(status_request{}, std::min(health_timeout, milliseconds{s.options.request_timeout}));
  if (status && status->ready && !await_current_keys(s)) {
    status->ready = false;
    status->problem = "this node has not confirmed that its access keys are current";
  }
  return status;
}

// The runtime does not answer: the process lives, but nothing else is known.
response health_without_runtime(service& s, const caf::error& error) {
  response out;
  object_writer json{out.body};
  json.text("status", "unhealthy")
    .time("timestamp", now())
    .text("version", s.options.version)
    .boolean("live", true)
    .boolean("ready", false)
    .text("problem", describe(error).message)
    .close();
  return out;
}

response health(service& s, const request&) {
  auto status = ask_status(s);
  if (!status)
    return health_without_runtime(s, status.error());
  response out;
  object_writer json{out.body};
  json.text("status", health_of(*status))
    .time("timestamp", now())
    .text("version", s.options.version)
    .boolean("live", true)
    .boolean("ready", status->ready)
    .text_or_null("problem", status->problem)
    .boolean("dispatching", status->dispatching)
    .boolean("stopping", status->stopping)
    .text("disk", name_of(status->disk))
    .integer("disk_free_bytes", status->disk_free_bytes)
    .text("node", status->node)
    .text("instance", status->instance)
    .time("started_at", status->started_at)
    .integer("restarts", status->restarts)
    .close();
  return out;
}

response live(service&, const request&) { return json_response(R"({"status":"alive"})"); }

response ready(service& s, const request&) {
  auto status = ask_status(s);
  if (!status)
    return error_response(503, "unavailable", describe(status.error()).message);
  if (!status->ready)
    return error_response(503, "unavailable", status->problem.empty() ? "the node is not ready" : status->problem);
  return json_response(R"({"status":"ready"})");
}

response root(service& s, const request&) {
  response out;
  object_writer json{out.body};
  json.text("name", "overwatch")
    .text("version", s.options.version)
    .text("docs", "/api/overwatch/openapi.json")
    .text("health", "/health");
  object_writer links{json.member("links")};
  links.text("tasks", "/api/overwatch/tasks")
    .text("status", "/api/overwatch/status")
    .text("stats", "/api/overwatch/stats")
    .text("pools", "/api/overwatch/pools")
    .text("workers", "/api/overwatch/workers")
    .text("config", "/api/overwatch/config")
    .text("events", "/api/overwatch/events")
    .text("health", "/api/overwatch/health")
    .text("metrics", "/metrics")
    .close();
  json.close();
  return out;
}

} // namespace

std::string_view health_of(const node_status& status) {
  if (!status.ready)
    return "unhealthy";
  return status.disk == disk_state::ok && status.dispatching && !status.stopping ? "healthy" : "degraded";
}

std::vector<route> health_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/health", needs::any_role, health}
      .named("getHealth", "Get the node's health")
      .returns(200, "Health", "Returns 200 even if the node is unhealthy. Load balancers should use `/health/ready`.")
      .never_returns({504}),
    route{"GET", "/api/overwatch/health/live", needs::nothing, live}
      .named("getLive", "Check liveness")
      .returns(200, "Live", "The process is responding.")
      .never_returns({401, 504})
      .with_fast_path(live),
    route{"GET", "/api/overwatch/health/ready", needs::nothing, ready}
      .named("getReady", "Check readiness")
      .returns(200, "Ready", "The node is serving requests. Otherwise the status is 503.")
      .never_returns({401, 504}),
    route{"GET", "/", needs::any_role, root}
      .named("getRoot", "Get the API index or the web UI")
      .details("Clients that list `text/html` in `Accept`, such as browsers, get the web UI, which requires no role.")
      .returns(200, "Root", "Name, version and links.")
      .as("text/html", "string")
      .never_returns({504}),
  };
  return tagged("observation", std::move(rows));
}

} // namespace overwatch::http
