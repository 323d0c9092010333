#include "http/routes.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class EveryRouteTest : public server_fixture {
protected:
  void SetUp() override { start(); }
};

// Routes that answer whatever the gateway's state is, or with a stream.
bool stands_alone(std::string_view pattern) {
  for (auto path : {"/", "/health", "/api/overwatch/openapi.json", "/api/overwatch/health",
                    "/api/overwatch/health/live", "/api/overwatch/events", "/api/overwatch/receivers",
                    "/api/overwatch/receiver-options", "/api/overwatch/monitor-options",
                    "/api/overwatch/access/session", "/api/overwatch/access/log", "/api/monitoring/metrics/latest",
                    "/api/monitoring/metrics/history", "/api/overwatch/mcp", "/mcp", "/status/badge.svg"})
    if (pattern == path)
      return true;
  return false;
}

// A body that the route accepts.
std::string body_of(const http::route& x) {
  auto key = std::string{x.method} + ' ' + std::string{x.pattern};
  const std::vector<std::pair<std::string, std::string>> bodies{
    {"POST /api/overwatch/tasks", R"({"name":"n"})"},
    {"POST /api/overwatch/tasks/batch", R"({"name":"n"})"},
    {"POST /api/overwatch/tasks/bulk", R"({"action":"cancel","all":true,"filter":{}})"},
    {"POST /api/overwatch/tasks/wait", R"({"ids":["01935000-0000-7000-8000-00000000002a"],"wait":5})"},
    {"POST /api/overwatch/import", R"([{"id":"a","problem_id":"p","status":"failed"}])"},
    {"PATCH /api/overwatch/tasks/{id}", R"({"priority":"low"})"},
    {"POST /api/overwatch/tasks/{id}/approve", R"({"by":"ann","reason":"seen"})"},
    {"POST /api/overwatch/tasks/{id}/hold-limit", R"({"for":5})"},
    {"PATCH /api/overwatch/limits/{name}", R"({"paused":true})"},
    {"POST /api/overwatch/workflows", R"({"name":"n","tasks":[{"name":"a"}]})"},
    {"POST /api/overwatch/rollouts", R"({"all":true,"task":{"name":"n"}})"},
    {"PUT /api/overwatch/schedules/{name}", R"({"interval":5,"task":{"name":"n"}})"},
    {"PUT /api/overwatch/rules/{name}", R"({"make":"return {}"})"},
    {"POST /api/overwatch/rules/test", R"({"make":"return {}"})"},
    {"PUT /api/overwatch/monitors/{name}", R"({"kind":"system"})"},
    {"POST /api/overwatch/monitors/test", R"({"kind":"system"})"},
    {"POST /api/overwatch/monitors/values", R"({"resource_id":"x","name":"n","value":1})"},
    {"POST /api/overwatch/silences", R"({"reason":"r","ends_at":"+1h"})"},
    {"PUT /api/overwatch/silences/{name}", R"({"reason":"r","ends_at":"+1h"})"},
    {"PUT /api/overwatch/receivers/{name}", R"({"kind":"syslog"})"},
    {"PATCH /api/overwatch/receivers/{name}", R"({"paused":true})"},
    {"POST /api/overwatch/receivers/{name}/test-draft", R"({"kind":"syslog"})"},
    {"PUT /api/overwatch/access", R"({"mode":"closed"})"},
    {"POST /api/overwatch/access/keys", R"({"name":"ci","role":"operator"})"},
    {"PATCH /api/overwatch/edges/{name}", R"({"any_work":true})"},
    {"PUT /api/overwatch/config", R"({"retention":5})"},
    {"PUT /api/overwatch/pools/{type}", R"({"slots":4})"},
    {"PUT /api/overwatch/cluster/nodes/{name}", R"({"address":"127.0.0.1:7701"})"},
    {"POST /api/overwatch/workers", R"({"name":"n","types":{"resize":1}})"},
    {"POST /api/overwatch/workers/sync", R"({"worker":"test:1"})"},
    {"POST /api/overwatch/workers/drain", R"({"name":"n"})"},
    {"POST /api/overwatch/workers/resume", R"({"name":"n"})"},
    {"POST /api/overwatch/workers/steps",
     R"({"attempts":[{"id":"01935000-0000-7000-8000-00000000002a","token":"1.1","after":0}]})"},
    {"POST /api/overwatch/workers/{worker}/finish",
     R"({"attempts":[{"id":"01935000-0000-7000-8000-00000000002a","token":"1.1"}]})"},
    {"POST /orchestrator/submit", R"({"task_type":"user_task"})"},
    {"POST /api/tasks", R"({"type":"t","description":"d"})"},
    {"POST /api/task/execute", R"({"type":"t","description":"d"})"},
    {"PATCH /api/tasks/{id}/status", R"({"status":"running"})"},
    {"PATCH /api/tasks/{id}/progress", R"({"progress":1})"},
    {"POST /api/v1/tasks", R"({"problem_id":"p"})"},
    {"POST /api/v1/workers/register", R"({"worker_id":"worker-001-kind","backend_type":"x"})"},
    {"POST /api/v1/workers/{worker}/heartbeat", R"({"status":"idle"})"},
    {"POST /api/v1/workers/{worker}/tasks/{task}/complete", "{}"},
    {"POST /api/v1/workers/{worker}/tasks/{task}/fail", "{}"},
  };
  for (const auto& [route, body] : bodies)
    if (route == key)
      return body;
  return {};
}

std::string path_of(const http::route& x) {
  if (x.pattern == "/api/overwatch/limits/{name}")
    return "/api/overwatch/limits/rate:x";
  std::string path{x.pattern};
  for (auto open = path.find('{'); open != std::string::npos; open = path.find('{')) {
    auto size = path.find('}') - open + 1;
    path.replace(open, size,
                 path.compare(open, size, "{id}") == 0 || path.compare(open, size, "{task_id}") == 0
                   ? "01935000-0000-7000-8000-00000000002a"
                 : path.compare(open, size, "{worker}") == 0 ? "worker-001-kind"
                 : path.compare(open, size, "{group}") == 0  ? "9f2c41d07be35a10c4d2"
                 : path.compare(open, size, "{number}") == 0 ? "0"
                                                             : "x");
  }
  if (x.pattern == "/api/v1/workers/internal/scale")
    return path + "?num_workers=1";
  return x.pattern == "/api/overwatch/metrics/series" ? path + "?resource=system/x&name=cpu_percent" : path;
}

} // namespace

TEST_F(EveryRouteTest, PassesTheFailureOfTheRuntimeOn) {
  {
    std::lock_guard lock{node->mutex};
    node->error = {ec::unavailable, "", "starting"};
  }
  size_t asked = 0;
  for (const auto& route : http::all_routes()) {
    if (stands_alone(route.pattern))
      continue;
    ++asked;
    auto reply = fetch(server->port(), std::string{route.method}, path_of(route), body_of(route));
    EXPECT_EQ(reply.status, 503) << route.method << ' ' << route.pattern << reply.body;
    EXPECT_EQ(reply.headers["retry-after"], "1") << route.method << ' ' << route.pattern;
  }
  EXPECT_GE(asked, 60u);
}

TEST_F(EveryRouteTest, RefusesParametersThatItDoesNotKnow) {
  for (const auto& route : http::all_routes()) {
    if (!route.query.empty() && route.query.back() == '*' &&
        (route.query.size() == 1 || *(route.query.end() - 2) == ' '))
      continue; // it ignores them, as its system did
    auto reply = fetch(server->port(), std::string{route.method}, std::string{route.pattern} + "?no_such_parameter=1");
    EXPECT_EQ(reply.status, 422) << route.method << ' ' << route.pattern << reply.body;
  }
}

TEST_F(EveryRouteTest, RefusesAnIdThatIsNone) {
  for (const auto& route : http::all_routes()) {
    auto open = route.pattern.find("{id}");
    if (open == std::string_view::npos)
      continue;
    std::string path{route.pattern};
    auto reply = fetch(server->port(), std::string{route.method}, path.replace(open, 4, "no-id"), body_of(route));
    EXPECT_EQ(reply.status, 404) << route.method << ' ' << route.pattern << reply.body;
  }
}
