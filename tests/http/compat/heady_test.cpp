#include "http/auth/access_secret.hpp"
#include "http/compat/heady/json.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
namespace json = boost::json;

namespace {

const std::string no_such_id = "01935000-0000-7000-8000-00000000002a";
const std::string small_task = R"({"type":"code_generation","description":"Generate React component","priority":2})";

class HeadyTest : public server_fixture {
protected:
  void SetUp() override {
    options.heady.requests_per_minute = 0;
    options.heady.health_per_minute = 0;
  }

  http_reply ask(const std::string& method, const std::string& path, const std::string& body = {}) {
    if (!server)
      start();
    return fetch(server->port(), method, "/api" + path, body);
  }

  json::value shown(const std::string& path) {
    auto reply = ask("GET", path);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json_of(reply);
  }

  /// The id of a new task.
  std::string created(const std::string& body = small_task) {
    auto reply = ask("POST", "/tasks", body);
    EXPECT_EQ(reply.status, 201) << reply.body;
    return std::string{json_of(reply).at("id").as_string().c_str()};
  }

  task_record stored(const std::string& id) {
    std::lock_guard lock{node->mutex};
    return node->tasks.at(*parse_task_id(id));
  }

  void change(const std::string& id, const std::function<void(task_record&)>& how) {
    std::lock_guard lock{node->mutex};
    how(node->tasks.at(*parse_task_id(id)));
  }

  /// `{"error": "..."}` with this status.
  void expect_error(const http_reply& reply, int status, const std::string& text) {
    EXPECT_EQ(reply.status, status) << reply.body;
    auto error = json_of(reply).at("error");
    ASSERT_TRUE(error.is_string()) << reply.body;
    EXPECT_THAT(std::string{error.as_string().c_str()}, HasSubstr(text));
  }
};

std::vector<std::string> names_in(const json::value& x) {
  std::vector<std::string> out;
  for (const auto& member : x.as_object())
    out.emplace_back(member.key());
  return out;
}

monitor_record machine_monitor(bool paused = false) {
  monitor_record x;
  x.name = "system";
  x.definition.kind = monitor_kind::system;
  x.definition.paused = paused;
  return x;
}

alert_record machine_alert(health_status severity) {
  alert_record x;
  x.id = *parse_task_id(no_such_id);
  x.resource_type = "system";
  x.resource_id = "n1";
  x.metric = "cpu_percent";
  x.severity = severity;
  x.message = "cpu_percent of system n1 is 97 %";
  x.started_at = timestamp{milliseconds{1'700'000'000'123}};
  return x;
}

} // namespace

// -- tasks -----------------------------------------------------------------------

TEST_F(HeadyTest, CreateOfTheDocumentWorks) {
  auto reply = ask("POST", "/tasks",
                   R"({"type":"code_generation","description":"Generate authentication component","priority":2,
                       "context":{"framework":"React"},"tags":["frontend","auth"],"unheard":1})");
  ASSERT_EQ(reply.status, 201) << reply.body;
  auto execution = json_of(reply);
  EXPECT_THAT(names_in(execution),
              ElementsAre("id", "type", "description", "priority", "task", "status", "progress", "logs"));
  EXPECT_EQ(execution.at("status").as_string(), "pending");
  EXPECT_EQ(execution.at("task"),
            json::parse(R"({"id":")" + std::string{execution.at("id").as_string().c_str()} +
                        R"(","type":"code_generation","description":"Generate authentication component","priority":2,
                            "context":{"framework":"React"},"tags":["frontend","auth"]})"));
  auto task = stored(execution.at("id").as_string().c_str());
  EXPECT_EQ(task.spec.task_type, "code_generation");
  EXPECT_EQ(task.spec.importance, priority::high);
  EXPECT_EQ(task.payload, R"({"framework":"React"})");
  EXPECT_EQ(task.spec.timeout, std::chrono::hours{24});
  EXPECT_EQ(reply.headers["location"], "/api/tasks/" + to_string(task.spec.id));
}

TEST_F(HeadyTest, WhatIsWrongWithATaskIsOneSentence) {
  expect_error(ask("POST", "/tasks", R"({"type":"x"})"), 400, "type and description are required");
  expect_error(ask("POST", "/tasks"), 400, "type and description are required");
  expect_error(ask("POST", "/tasks", R"({"type":"x","description":"d","priority":4})"), 400, "priority");
  expect_error(ask("POST", "/tasks", R"({"type":"x","description":"d","tags":"a"})"), 400, "tags");
  expect_error(ask("POST", "/tasks", "[]"), 400, "object");
  expect_error(ask("POST", "/tasks", "{"), 400, "");
}

TEST_F(HeadyTest, ARefusalNamesWhatTheClientSent) {
  for (auto [ours, theirs] : {std::pair{"/context/heady.type", "type: "}, std::pair{"/assigned_to", "assignedTo: "}}) {
    node->error = {ec::invalid, ours, "is too long"};
    auto error = json_of(ask("POST", "/tasks", small_task)).at("error");
    EXPECT_EQ(error.as_string(), std::string{theirs} + "is too long");
  }
}

TEST_F(HeadyTest, ALongTextIsCutAtACharacter) {
  auto id = created();
  std::string text = "x";
  while (text.size() <= task_limits::message_bytes)
    text += "\u00df";
  ask("PATCH", "/tasks/" + id + "/status", R"({"status":"failed","data":")" + text + "\"}");
  EXPECT_EQ(stored(id).state.error.message, text.substr(0, task_limits::message_bytes - 1));
}

TEST_F(HeadyTest, ATypeThatNobodyKnowsIsDeclared) {
  EXPECT_EQ(ask("POST", "/tasks", R"({"type":"nobody_knows","description":"d"})").status, 400)
    << "it stays unknown here";
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->settings["task_types.nobody_knows"], "1");
  EXPECT_EQ(node->submit_sizes.size(), 2u) << "it was submitted again";
}

// A submit would wait for it.
TEST_F(HeadyTest, ANewTypeIsDeclaredBeforeItsFirstTask) {
  created();
  {
    std::lock_guard lock{node->mutex};
    EXPECT_EQ(std::exchange(node->settings, {})["task_types.code_generation"], "1");
    EXPECT_EQ(node->submit_sizes.size(), 1u);
  }
  created();
  std::lock_guard lock{node->mutex};
  EXPECT_TRUE(node->settings.empty()) << "once is enough";
}

TEST_F(HeadyTest, ATypeMayHaveAnyName) {
  auto id = created(R"({"type":"Code Review!","description":"d"})");
  EXPECT_EQ(stored(id).spec.task_type, "code-review-");
  EXPECT_EQ(shown("/tasks/" + id).at("task").at("type").as_string(), "Code Review!");
}

TEST_F(HeadyTest, AContextComesBackAsItWas) {
  for (std::string context : {R"("text")", "[1,2]", "1.10", R"({"context":"x"})", R"({"context":{"context":1}})",
                              R"({"context":{"a":1}})", R"({"a":{"b":null}})"}) {
    auto id = created(R"({"type":"t","description":"d","context":)" + context + "}");
    EXPECT_EQ(stored(id).payload.front(), '{') << context;
    EXPECT_THAT(ask("GET", "/tasks/" + id).body, HasSubstr(R"("context":)" + context + "}"));
  }
}

TEST_F(HeadyTest, ALongDescriptionStaysWhole) {
  std::string text(task_limits::description_bytes + 1, 'x');
  for (std::string context : {"", R"("text")", R"({"a":1})"}) {
    auto id =
      created(R"({"type":"t","description":")" + text + '"' + (context.empty() ? "" : ",\"context\":" + context) + "}");
    EXPECT_EQ(stored(id).spec.description.size(), task_limits::description_bytes);
    EXPECT_EQ(json::parse(stored(id).payload).at("description").as_string(), text) << "its worker gets all of it";
    auto execution = shown("/tasks/" + id);
    EXPECT_EQ(execution.at("description").as_string(), text);
    EXPECT_EQ(execution.at("task").at("description").as_string(), text);
    const auto* shown_context = execution.at("task").as_object().if_contains("context");
    EXPECT_EQ(shown_context == nullptr ? "" : json::serialize(*shown_context), context);
  }
}

// Heady's page reads them there.
TEST_F(HeadyTest, WhatATaskIsAboutStandsBesideItsStatus) {
  auto execution = shown("/tasks/" + created());
  for (const auto* name : {"id", "type", "description", "priority"})
    EXPECT_EQ(execution.at(name), execution.at("task").at(name)) << name;
}

TEST_F(HeadyTest, NumbersAreThoseOfJavaScript) {
  auto id = created();
  EXPECT_THAT(ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":50})").body, HasSubstr(R"("progress":50,)"));
  EXPECT_THAT(ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":50.5})").body,
              HasSubstr(R"("progress":50.5,)"));
}

TEST_F(HeadyTest, AnExecutionTellsWhatHappened) {
  auto id = created();
  change(id, [](task_record& task) {
    task.state.status = task_status::completed;
    task.state.percent = 40;
    task.state.started_at = timestamp{std::chrono::microseconds{1'700'000'000'000'900}};
    task.state.finished_at = timestamp{milliseconds{1'700'000'002'500}};
    task.state.execution = std::chrono::microseconds{2'499'100}; // by itself, it would round to 2,499 ms
    task.result = R"({"files":2})";
  });
  auto execution = shown("/tasks/" + id);
  EXPECT_THAT(names_in(execution), ElementsAre("id", "type", "description", "priority", "task", "status", "progress",
                                               "logs", "result", "startedAt", "completedAt", "executionTime"));
  EXPECT_EQ(execution.at("status").as_string(), "completed");
  EXPECT_EQ(execution.at("progress").to_number<double>(), 100);
  EXPECT_EQ(execution.at("result"), json::parse(R"({"files":2})"));
  EXPECT_EQ(execution.at("startedAt").to_number<int64_t>(), 1'700'000'000'000);
  EXPECT_EQ(execution.at("completedAt").to_number<int64_t>(), 1'700'000'002'500);
  EXPECT_EQ(execution.at("executionTime").to_number<int64_t>(), 2'500);
  const auto& line = execution.at("logs").at(0);
  EXPECT_THAT(names_in(line), ElementsAre("timestamp", "level", "message", "data"));
  EXPECT_EQ(line.at("level").as_string(), "info");
}

TEST_F(HeadyTest, WhyATaskEndedIsItsError) {
  auto id = created();
  change(id, [](task_record& task) {
    task.state.status = task_status::cancelled;
    task.state.cancel_reason = "not needed";
    task.state.percent = 40;
  });
  auto cancelled = shown("/tasks/" + id);
  EXPECT_EQ(cancelled.at("error").as_string(), "not needed");
  EXPECT_EQ(cancelled.at("progress").to_number<double>(), 40);
  change(id, [](task_record& task) {
    task.state.status = task_status::failed;
    task.state.error = {violation::exception, "boom"};
  });
  auto failed = shown("/tasks/" + id);
  EXPECT_EQ(failed.at("error").as_string(), "boom");
  EXPECT_EQ(failed.at("progress").to_number<double>(), 100);
}

TEST_F(HeadyTest, FiltersReachTheGateway) {
  created();
  auto page =
    shown("/tasks?status=queued,running&priority=2,3&type=Code_generation&assignedTo=user123&tags=a,b&limit=7");
  EXPECT_THAT(names_in(page), ElementsAre("tasks", "count"));
  std::lock_guard lock{node->mutex};
  const auto& list = node->lists.back();
  EXPECT_THAT(list.filter.statuses, ElementsAre(task_status::queued, task_status::retrying, task_status::running));
  EXPECT_THAT(list.filter.priorities, ElementsAre(priority::high, priority::critical));
  EXPECT_THAT(list.filter.task_types, ElementsAre("code_generation"));
  EXPECT_THAT(list.filter.assigned_to, ElementsAre("user123"));
  EXPECT_THAT(list.filter.tags, ElementsAre("a", "b"));
  EXPECT_EQ(list.limit, 7u);
}

TEST_F(HeadyTest, ListsHaveWholeExecutions) {
  for (int i = 0; i < 20; ++i)
    created(R"({"type":"code_generation","description":")" + std::to_string(i) + R"(","context":{"n":1}})");
  auto page = shown("/tasks?limit=18");
  EXPECT_EQ(page.at("count").to_number<int>(), 18);
  EXPECT_EQ(page.at("tasks").as_array().size(), 18u);
  EXPECT_EQ(page.at("tasks").at(0).at("task").at("description").as_string(), "19");
  EXPECT_EQ(page.at("tasks").at(17).at("task").at("context").at("n").to_number<int>(), 1);
  auto first = ask("GET", "/tasks?limit=18");
  auto rest = shown("/tasks?cursor=" + first.headers["overwatch-next-cursor"]);
  EXPECT_EQ(rest.at("count").to_number<int>(), 2);
}

TEST_F(HeadyTest, ATaskIsPendingUntilAClientQueuesIt) {
  const std::string task = R"({"type":"user_task","description":"d","tags":["a"]})";
  const auto pending = created(task);
  const auto queued = created(task);
  EXPECT_EQ(ask("PATCH", "/tasks/" + queued + "/status", R"({"status":"queued"})").status, 200);
  change(pending, [](task_record& x) { x.state.status = task_status::queued; });
  change(queued, [&](task_record& x) {
    x.state.status = task_status::queued;
    x.spec.tags = node->patches.at(0).tags.value();
  });
  for (const auto& [status, id] : {std::pair{"pending", pending}, {"queued", queued}}) {
    const auto tasks = shown("/tasks?limit=1&status=" + std::string{status}).at("tasks").as_array();
    ASSERT_EQ(tasks.size(), 1u);
    EXPECT_EQ(tasks[0].at("id").as_string(), id);
    EXPECT_EQ(tasks[0].at("status").as_string(), status);
    EXPECT_EQ(tasks[0].at("task").at("tags"), json::parse(R"(["a"])"));
  }
  EXPECT_EQ(shown("/tasks?status=pending,queued").at("count").to_number<int>(), 2);
  EXPECT_EQ(shown("/tasks/stats").at("byStatus"), // the fake gateway always counts 3 queued tasks
            json::parse(R"({"pending":1,"queued":2,"running":2,"completed":0,"failed":0,"cancelled":0})"));
}

TEST_F(HeadyTest, AConfiguredKeyIsNeededForEveryWrite) {
  options.heady.writes_need_key = true;
  options.find_key = [](std::string_view hash) {
    access_key key;
    key.name = "heady";
    key.hash = hash;
    key.role = access_role::operator_;
    return hash == http::hash_of_secret("right") ? std::optional{key} : std::nullopt;
  };
  EXPECT_EQ(ask("GET", "/tasks").status, 200);
  const auto task = "/tasks/" + no_such_id;
  for (const auto& path : std::vector<std::string>{
         "/tasks", "/task/execute", "/tasks/cleanup", task + "/cancel", "/monitoring/start", "/monitoring/stop",
         "/monitoring/services/a/status", "/monitoring/alerts/" + no_such_id + "/resolve"})
    expect_error(ask("POST", path, small_task), 401, "Unauthorized");
  expect_error(ask("PATCH", task + "/status", "{}"), 401, "Unauthorized");
  expect_error(ask("PATCH", task + "/progress", "{}"), 401, "Unauthorized");
  expect_error(ask("DELETE", task), 401, "Unauthorized");
  EXPECT_EQ(fetch(server->port(), "POST", "/api/tasks", small_task, "x-api-key: wrong\r\n").status, 401);
  EXPECT_EQ(fetch(server->port(), "POST", "/api/tasks", small_task, "x-api-key: right\r\n").status, 201);
}

TEST_F(HeadyTest, ActiveTasksAreThoseThatHaveNotEnded) {
  shown("/tasks/active");
  std::lock_guard lock{node->mutex};
  EXPECT_THAT(node->lists.back().filter.statuses,
              ElementsAre(task_status::pending, task_status::queued, task_status::retrying, task_status::running));
}

TEST_F(HeadyTest, WrongFiltersAreRefused) {
  expect_error(ask("GET", "/tasks?status=done"), 400, "status");
  expect_error(ask("GET", "/tasks?priority=7"), 400, "priority");
  expect_error(ask("GET", "/tasks?limit=0"), 400, "limit");
  expect_error(ask("GET", "/monitoring/alerts?limit=many"), 400, "limit");
  expect_error(ask("GET", "/tasks/" + no_such_id), 404, "Task not found");
}

TEST_F(HeadyTest, ClientsMayAskForMoreThanThereIs) {
  shown("/tasks?limit=100000&_=1760000000000");
  shown("/monitoring/alerts?limit=100000");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->lists.back().limit, 1'000u);
}

// -- driving ---------------------------------------------------------------------

TEST_F(HeadyTest, AClientDrivesATaskToItsEnd) {
  auto id = created();
  EXPECT_EQ(ask("PATCH", "/tasks/" + id + "/status", R"({"status":"queued"})").status, 200);
  auto started = ask("PATCH", "/tasks/" + id + "/status", R"({"status":"running"})");
  EXPECT_EQ(json_of(started).at("status").as_string(), "running") << started.body;
  auto half = ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":50,"message":"Generating code..."})");
  EXPECT_EQ(json_of(half).at("progress").to_number<double>(), 50) << half.body;
  auto done = ask("PATCH", "/tasks/" + id + "/status", R"({"status":"completed","data":{"ok":true}})");
  EXPECT_EQ(json_of(done).at("status").as_string(), "completed") << done.body;
  EXPECT_EQ(json_of(done).at("result"), json::parse(R"({"ok":true})"));
  std::lock_guard lock{node->mutex};
  ASSERT_EQ(node->drives.size(), 3u);
  ASSERT_EQ(node->drives[1].lines.size(), 1u);
  EXPECT_EQ(node->drives[1].lines[0].message, "Generating code...");
  EXPECT_EQ(node->drives[1].message, "Generating code...");
}

TEST_F(HeadyTest, ProgressOfAWaitingTaskStartsIt) {
  auto id = created();
  auto reply = ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":150})");
  EXPECT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("status").as_string(), "running");
  EXPECT_EQ(json_of(reply).at("progress").to_number<double>(), 100) << "clamped";
}

TEST_F(HeadyTest, AnEndCanBeSaidTwiceButNotChanged) {
  auto id = created();
  const std::string failed = R"({"status":"failed","data":"boom"})";
  EXPECT_EQ(ask("PATCH", "/tasks/" + id + "/status", failed).status, 200);
  auto again = ask("PATCH", "/tasks/" + id + "/status", failed);
  EXPECT_EQ(again.status, 200) << again.body;
  EXPECT_EQ(json_of(again).at("error").as_string(), "boom");
  expect_error(ask("PATCH", "/tasks/" + id + "/status", R"({"status":"completed"})"), 409, "ended");
  expect_error(ask("PATCH", "/tasks/" + id + "/status", R"({"status":"queued"})"), 409, "failed");
  expect_error(ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":5})"), 409, "ended");
}

TEST_F(HeadyTest, WrongStepsAreRefused) {
  auto id = created();
  expect_error(ask("PATCH", "/tasks/" + id + "/status", R"({"status":"done"})"), 400, "status");
  expect_error(ask("PATCH", "/tasks/" + id + "/progress", R"({"progress":"half"})"), 400, "progress");
  expect_error(ask("PATCH", "/tasks/" + no_such_id + "/status", R"({"status":"running"})"), 404, "Task not found");
}

// -- ends ------------------------------------------------------------------------

TEST_F(HeadyTest, CancelSaysWhy) {
  auto id = created();
  auto reply = ask("POST", "/tasks/" + id + "/cancel", R"({"reason":"not needed"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("status").as_string(), "cancelled");
  {
    std::lock_guard lock{node->mutex};
    EXPECT_EQ(node->cancels.back().reason, "not needed");
  }
  expect_error(ask("POST", "/tasks/" + id + "/cancel"), 404, "Task not found or already completed");
  expect_error(ask("POST", "/tasks/" + no_such_id + "/cancel"), 404, "Task not found or already completed");
}

TEST_F(HeadyTest, DeleteAnswersWithNothing) {
  auto id = created();
  auto reply = ask("DELETE", "/tasks/" + id);
  EXPECT_EQ(reply.status, 204);
  EXPECT_EQ(reply.body, "");
}

TEST_F(HeadyTest, CleanupRemovesWhatEndedLongAgo) {
  auto old = created();
  auto young = created();
  created(); // runs
  change(old, [](task_record& task) {
    task.state.status = task_status::completed;
    task.state.finished_at = now() - std::chrono::hours{25};
  });
  change(young, [](task_record& task) {
    task.state.status = task_status::completed;
    task.state.finished_at = now() - std::chrono::hours{2};
  });
  EXPECT_EQ(json_of(ask("POST", "/tasks/cleanup")), json::parse(R"({"success":true,"cleared":1})"));
  EXPECT_EQ(json_of(ask("POST", "/tasks/cleanup", R"({"olderThanMs":3600000})")),
            json::parse(R"({"success":true,"cleared":1})"));
  expect_error(ask("POST", "/tasks/cleanup", R"({"olderThanMs":-1})"), 400, "olderThanMs");
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->tasks.size(), 1u);
}

// -- counters --------------------------------------------------------------------

TEST_F(HeadyTest, StatisticsHaveAllStatusesAndPriorities) {
  auto stats = shown("/tasks/stats");
  EXPECT_THAT(names_in(stats),
              ElementsAre("total", "byStatus", "byPriority", "byType", "avgExecutionTime", "successRate"));
  EXPECT_EQ(stats.at("total").to_number<int>(), 5);
  EXPECT_EQ(stats.at("byStatus"),
            json::parse(R"({"pending":0,"queued":3,"running":2,"completed":0,"failed":0,"cancelled":0})"));
  EXPECT_EQ(stats.at("byPriority"), json::parse(R"({"0":0,"1":3,"2":2,"3":0})"));
  EXPECT_EQ(stats.at("avgExecutionTime").to_number<double>(), 1500);
  EXPECT_EQ(stats.at("successRate").to_number<double>(), 0);
}

TEST_F(HeadyTest, TheQueueIsCounted) {
  EXPECT_EQ(shown("/queue/status"),
            json::parse(R"({"waiting":3,"active":2,"completed":0,"failed":0,"delayed":0,"paused":0})"));
  {
    std::lock_guard lock{node->mutex};
    node->status.dispatching = false;
  }
  EXPECT_EQ(shown("/queue/status").at("paused").to_number<int>(), 3);
}

TEST_F(HeadyTest, HealthAndMetricsHaveTheirShapes) {
  auto health = shown("/health");
  EXPECT_THAT(names_in(health), ElementsAre("status", "service", "mcp"));
  EXPECT_EQ(health.at("status").as_string(), "ok");
  EXPECT_EQ(health.at("mcp"), json::parse(R"({"available":[],"running":[]})"));
  auto summary = shown("/metrics");
  EXPECT_THAT(names_in(summary), ElementsAre("uptime", "totalRequests", "totalErrors", "avgResponseTime", "services"));
  EXPECT_GE(summary.at("totalRequests").to_number<int>(), 1);
  EXPECT_THAT(names_in(summary.at("services").at(0)),
              ElementsAre("service", "status", "lastCheck", "uptime", "requestCount", "errorCount", "avgResponseTime"));
  auto text = ask("GET", "/metrics/prometheus");
  EXPECT_EQ(text.status, 200);
  EXPECT_THAT(text.body, HasSubstr("heady_service_health{service=\"overwatch\"} 1\n"));
  EXPECT_EQ(text.body.back(), '\n');
}

// -- monitoring ------------------------------------------------------------------

TEST_F(HeadyTest, MetricsComeOnceThereAreSome) {
  EXPECT_EQ(shown("/monitoring/metrics/latest"), json::parse(R"({"message":"No metrics available yet"})"));
  server.reset();
  node->monitors["system"] = machine_monitor();
  std::atomic<int> looks{0};
  options.heady.interval = milliseconds{1};
  options.heady.history = 3;
  options.heady.look = [&] {
    machine_sample x;
    x.time = timestamp{milliseconds{++looks}};
    x.cpu_percent = 12.346;
    x.cores = 2;
    x.memory_total = 400;
    x.memory_free = 100;
    return x;
  };
  start();
  ASSERT_TRUE(wait_until([&] { return looks > 5; }));
  auto latest = shown("/monitoring/metrics/latest");
  EXPECT_THAT(names_in(latest), ElementsAre("timestamp", "cpu", "memory", "process"));
  EXPECT_EQ(latest.at("cpu"), json::parse(R"({"usage":12.35,"loadAverage":[0,0,0],"cores":2})"));
  EXPECT_EQ(latest.at("memory"), json::parse(R"({"total":400,"free":100,"used":300,"usagePercent":75})"));
  EXPECT_THAT(names_in(latest.at("process")), ElementsAre("uptime", "memory", "cpu"));
  EXPECT_THAT(names_in(latest.at("process").at("memory")),
              ElementsAre("rss", "heapTotal", "heapUsed", "external", "arrayBuffers"));
  auto history = shown("/monitoring/metrics/history?limit=2");
  EXPECT_EQ(history.at("count").to_number<int>(), 2);
  EXPECT_LT(history.at("metrics").at(0).at("timestamp").to_number<int>(),
            history.at("metrics").at(1).at("timestamp").to_number<int>());
  EXPECT_EQ(shown("/monitoring/metrics/history").at("count").to_number<int>(), 3) << "as many as are kept";
  EXPECT_EQ(shown("/monitoring/metrics/history?since=99999999999").at("count").to_number<int>(), 0);
  server.reset(); // it looks at `looks`
}

TEST_F(HeadyTest, StopPausesTheMonitorOfTheMachines) {
  node->monitors["system"] = machine_monitor();
  EXPECT_EQ(shown("/monitoring/status"),
            json::parse(R"({"isMonitoring":true,"metricsCount":0,"activeAlerts":0,"services":0})"));
  EXPECT_EQ(json_of(ask("POST", "/monitoring/stop")), json::parse(R"({"success":true})"));
  EXPECT_FALSE(shown("/monitoring/status").at("isMonitoring").as_bool());
  EXPECT_EQ(json_of(ask("POST", "/monitoring/start", R"({"intervalMs":10000})")),
            json::parse(R"({"success":true,"intervalMs":10000})"));
  EXPECT_EQ(json_of(ask("POST", "/monitoring/start")), json::parse(R"({"success":true,"intervalMs":5000})"));
  expect_error(ask("POST", "/monitoring/start", R"({"intervalMs":"often"})"), 400, "intervalMs");
  std::lock_guard lock{node->mutex};
  EXPECT_FALSE(node->monitors["system"].definition.paused);
  EXPECT_EQ(node->monitors["system"].definition.interval, milliseconds{5'000});
}

TEST_F(HeadyTest, ProgramsTellOfTheirServices) {
  EXPECT_EQ(shown("/monitoring/services"), json::parse(R"({"services":[],"count":0})"));
  auto said = ask("POST", "/monitoring/services/redis/status",
                  R"({"status":"degraded","message":"slow","metadata":{"port":6379}})");
  EXPECT_EQ(json_of(said), json::parse(R"({"success":true})")) << said.body;
  auto redis = shown("/monitoring/services/redis");
  EXPECT_THAT(names_in(redis), ElementsAre("name", "status", "lastCheck", "errorCount", "uptime", "metadata"));
  EXPECT_EQ(redis.at("name").as_string(), "redis");
  EXPECT_EQ(redis.at("status").as_string(), "degraded");
  EXPECT_EQ(redis.at("metadata").at("port").to_number<int>(), 6379);
  EXPECT_EQ(redis.at("metadata").at("message").as_string(), "slow");
  EXPECT_EQ(shown("/monitoring/services").at("count").to_number<int>(), 1);
  expect_error(ask("POST", "/monitoring/services/redis/status", R"({"status":"dead"})"), 400, "Invalid status");
  expect_error(ask("GET", "/monitoring/services/none"), 404, "Service not found");
  std::lock_guard lock{node->mutex};
  ASSERT_EQ(node->pushed.size(), 1u) << "and it is judged like any other resource";
  EXPECT_EQ(node->pushed[0].resource_id, "redis");
}

TEST_F(HeadyTest, MonitoredServicesAreThereToo) {
  auto monitor = machine_monitor();
  resource_state web;
  web.resource_type = "service";
  web.resource_id = "https://example.org";
  web.status = health_status::healthy;
  metric_reading latency;
  latency.metric = "latency_ms";
  latency.value = 12;
  web.readings.push_back(latency);
  monitor.resources.push_back(web);
  node->monitors["web"] = monitor;
  auto services = shown("/monitoring/services");
  ASSERT_EQ(services.at("count").to_number<int>(), 1);
  EXPECT_EQ(services.at("services").at(0).at("status").as_string(), "healthy");
  EXPECT_EQ(services.at("services").at(0).at("responseTime").to_number<double>(), 12);
}

TEST_F(HeadyTest, AlertsOfTheMachineHaveHeadysWords) {
  auto alert = machine_alert(health_status::critical);
  node->alerts[alert.id] = alert;
  auto alerts = shown("/monitoring/alerts?active=true");
  EXPECT_EQ(alerts.at("count").to_number<int>(), 1);
  EXPECT_EQ(alerts.at("alerts").at(0), json::parse(R"({"id":")" + no_such_id +
                                                   R"(","severity":"critical","message":"High CPU usage detected",
                                                       "timestamp":1700000000123,"service":"system","resolved":false})"));
  EXPECT_EQ(json_of(ask("POST", "/monitoring/alerts/" + no_such_id + "/resolve")), json::parse(R"({"success":true})"));
  expect_error(ask("POST", "/monitoring/alerts/" + no_such_id + "/resolve"), 404,
               "Alert not found or already resolved");
  expect_error(ask("POST", "/monitoring/alerts/alert_1_17/resolve"), 404, "Alert not found or already resolved");
  EXPECT_EQ(shown("/monitoring/alerts").at("count").to_number<int>(), 1);
  EXPECT_EQ(shown("/monitoring/alerts?active=true").at("count").to_number<int>(), 0);
}

TEST_F(HeadyTest, AlertsOfServicesAreSentences) {
  auto alert = machine_alert(health_status::critical);
  alert.resource_type = "service";
  alert.resource_id = "redis";
  alert.metric = "reported_status";
  node->alerts[alert.id] = alert;
  auto shown_alert = shown("/monitoring/alerts").at("alerts").at(0);
  EXPECT_EQ(shown_alert.at("message").as_string(), "Service redis is unhealthy");
  EXPECT_EQ(shown_alert.at("service").as_string(), "redis");
}

TEST_F(HeadyTest, MonitoringMayWaitForItsStart) {
  node->monitors["system"] = machine_monitor();
  std::atomic<int> looks{0};
  options.heady.interval = milliseconds{0};
  options.heady.look = [&] {
    ++looks;
    return machine_sample{};
  };
  EXPECT_FALSE(shown("/monitoring/status").at("isMonitoring").as_bool());
  EXPECT_EQ(looks, 0);
  EXPECT_EQ(json_of(ask("POST", "/monitoring/start")), json::parse(R"({"success":true,"intervalMs":5000})"));
  EXPECT_TRUE(shown("/monitoring/status").at("isMonitoring").as_bool());
  EXPECT_TRUE(wait_until([&] { return looks > 0; }));
  server.reset(); // it counts `looks`
}

// -- errors and limits -------------------------------------------------------------

TEST_F(HeadyTest, AnUnknownRouteIsNamed) {
  auto reply = ask("GET", "/tasks/a/b/c");
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(json_of(reply),
            json::parse(R"({"error":{"message":"Route GET /api/tasks/a/b/c not found","statusCode":404}})"));
}

TEST_F(HeadyTest, WhatHttpItselfRefusesHasItsWordsToo) {
  start();
  for (auto [header, status] : {std::pair{"Expect: miracles", 417}, std::pair{"Transfer-Encoding: gzip", 400}}) {
    raw_client client{server->port()};
    client.send("GET /api/tasks?limit=1 HTTP/1.1\r\nHost: a\r\n" + std::string{header} + "\r\n\r\n");
    expect_error(client.read(), status, "");
  }
}

TEST_F(HeadyTest, AStrangerIsUnauthorized) {
  options.door.loopback_role.reset();
  options.mode = [] { return access_mode::closed; };
  expect_error(ask("POST", "/tasks", small_task), 401, "Unauthorized");
}

TEST_F(HeadyTest, EachPurposeHasALimitOfItsOwn) {
  options.heady.requests_per_minute = 2;
  options.heady.health_per_minute = 1;
  EXPECT_EQ(ask("GET", "/health").status, 200);
  EXPECT_EQ(ask("GET", "/health").status, 429);
  EXPECT_EQ(ask("GET", "/tasks").status, 200);
  EXPECT_EQ(ask("GET", "/tasks").status, 200);
  auto reply = ask("GET", "/tasks");
  ASSERT_EQ(reply.status, 429);
  auto error = json_of(reply).at("error");
  EXPECT_THAT(names_in(error), ElementsAre("message", "statusCode", "retryAfter"));
  EXPECT_EQ(error.at("statusCode").to_number<int>(), 429);
  EXPECT_EQ(std::to_string(error.at("retryAfter").to_number<int>()), reply.headers["retry-after"]);
  EXPECT_EQ(call("GET", "/tasks").status, 200) << "other clients are not limited by it";
}
