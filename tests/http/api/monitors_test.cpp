#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::HasSubstr;

namespace {

class MonitorsTest : public server_fixture {
protected:
  void SetUp() override {
    options.monitor_limits[monitor_kind::service] = {{"certificate_days", low_values(), {}}};
    start();
  }

  static metric_limits low_values() {
    metric_limits x;
    x.side = comparison::below;
    x.warning = 14;
    return x;
  }

  monitor_definition stored(const std::string& name) {
    std::lock_guard lock{node->mutex};
    return node->monitors.at(name).definition;
  }

  // The status of a PUT of `web`, after a look at what went wrong.
  int put(const std::string& body) {
    auto reply = call("PUT", "/monitors/web", body);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return reply.status;
  }
};

resource_state slow_service() {
  resource_state x;
  x.monitor = "web";
  x.resource_type = "service";
  x.resource_id = "http://127.0.0.1:1";
  x.node = "n1";
  x.status = health_status::critical;
  x.checked_at = now();
  metric_reading reading;
  reading.metric = "latency_ms";
  reading.value = 1500;
  reading.unit = "ms";
  reading.status = health_status::critical;
  reading.limits.warning = 500;
  reading.limits.critical = 1000;
  reading.time = now();
  x.readings = {reading};
  reading.metric = "certificate_days";
  reading.value.reset();
  reading.status = health_status::no_data;
  reading.note = "no TLS";
  x.readings.push_back(reading);
  return x;
}

} // namespace

TEST_F(MonitorsTest, APutSaysEverything) {
  ASSERT_EQ(put(R"({"kind":"service","description":"d","target":"http://127.0.0.1:1","node":"n1","interval":"30s",
    "timeout":2,"options":{"status":200,"text":"ok","follow":true},"time_zone":"Europe/Berlin","depends_on":["db"],
    "thresholds":{"latency_ms":{"warning":500,"critical":1000,"clear":300,"for":"1m"}},
    "repair":{"command":"restart-web","most_per_hour":5,"check_after":"10s"},"paused":true,"by":"ann"})"),
            200);
  auto x = stored("web");
  EXPECT_EQ(x.kind, monitor_kind::service);
  EXPECT_EQ(x.target, "http://127.0.0.1:1");
  EXPECT_EQ(x.node, "n1");
  EXPECT_EQ(x.interval, std::chrono::seconds{30});
  EXPECT_EQ(x.timeout, std::chrono::seconds{2});
  EXPECT_EQ(x.options, (std::map<std::string, std::string>{{"status", "200"}, {"text", "ok"}, {"follow", "true"}}));
  EXPECT_EQ(x.time_zone, "Europe/Berlin");
  EXPECT_EQ(x.depends_on, std::vector<std::string>{"db"});
  EXPECT_TRUE(x.paused);
  ASSERT_EQ(x.limits.size(), 1u);
  EXPECT_EQ(x.limits[0].metric, "latency_ms");
  EXPECT_EQ(x.limits[0].limits.side, comparison::above);
  EXPECT_EQ(x.limits[0].limits.clear, 300);
  EXPECT_EQ(x.limits[0].limits.lasting, std::chrono::minutes{1});
  EXPECT_EQ(x.repair.most_per_hour, 5u);
  EXPECT_EQ(x.repair.check_after, std::chrono::seconds{10});
  ASSERT_NE(x.repair.task.spec, nullptr);
  EXPECT_EQ(x.repair.task.spec->task_type, "user_task");
  EXPECT_EQ(*x.repair.task.payload, R"({"command":"restart-web"})");

  auto shown = json_of(call("GET", "/monitors/web"));
  EXPECT_EQ(shown.at("kind").as_string(), "service");
  EXPECT_EQ(shown.at("by").as_string(), "ann");
  EXPECT_EQ(shown.at("status").as_string(), "no_data"); // nobody has looked yet
  EXPECT_EQ(shown.at("interval").to_number<int>(), 30);
  EXPECT_EQ(boost::json::serialize(shown.at("thresholds")),
            R"({"latency_ms":{"warning":5E2,"critical":1E3,"clear":3E2,"for":60,"bad_when":"high","hours":[]}})");
  EXPECT_EQ(boost::json::serialize(shown.at("repair").at("task")),
            R"({"name":"restart-web","payload":{"command":"restart-web"}})");
}

TEST_F(MonitorsTest, SecretOptionsAreHiddenAndKept) {
  put(R"({"kind":"service","target":"http://127.0.0.1:1/a","options":{"header.X-Tenant":"hidden",
    "header.accept":"text/csv","body":"password=hidden","database":"postgresql://ann:hidden@db/shop"}})");
  const auto secrets = stored("web").options;
  EXPECT_THAT(call("GET", "/monitors").body, testing::Not(HasSubstr("hidden")));
  const auto shown = boost::json::serialize(json_of(call("GET", "/monitors/web")).at("options"));
  EXPECT_EQ(shown, R"({"body":"***","database":"postgresql://***@db/shop","header.X-Tenant":"***",)"
                   R"("header.accept":"text/csv"})");
  const auto as_shown = R"({"kind":"service","target":"http://127.0.0.1:1/b","options":)" + shown + "}";
  for (const auto& body : {as_shown, std::string{R"({"paused":true})"}}) {
    put(body);
    EXPECT_EQ(stored("web").options, secrets);
  }
  EXPECT_THAT(call("PUT", "/monitors/copy", as_shown).body, HasSubstr("this monitor has none"));
  for (const auto& reply : {call("PUT", "/monitors/web", R"({"target":"http://127.0.0.1:2/"})"),
                            call("POST", "/monitors/test", R"({"name":"web","target":"http://127.0.0.1:2/"})")}) {
    EXPECT_EQ(reply.status, 422);
    EXPECT_THAT(reply.body, HasSubstr("not sent to a different server"));
  }
  put(R"({"target":"http://127.0.0.1:2/","options":{"header.X-Tenant":"other","body":null}})");
  EXPECT_EQ(stored("web").options.at("header.X-Tenant"), "other");
}

TEST_F(MonitorsTest, AnEditedUrlKeepsItsSecretsOnTheSameServer) {
  put(R"({"kind":"service","target":"http://ann:pw@127.0.0.1:1/a?key=k",
    "options":{"database":"postgresql://bob:pw@db/shop"}})");
  put(R"({"target":"http://***@127.0.0.1:1/b?page=2&key=***","options":{"database":"postgresql://***@db/stock"}})");
  const auto kept = stored("web");
  EXPECT_EQ(kept.target, "http://ann:pw@127.0.0.1:1/b?page=2&key=k");
  EXPECT_EQ(kept.options.at("database"), "postgresql://bob:pw@db/stock");
  for (const auto* body :
       {R"({"target":"http://***@127.0.0.1:2/b"})", R"({"target":"https://127.0.0.1:1/b?key=***"})",
        R"({"target":"http://127.0.0.1:1/b?token=***"})", R"({"options":{"proxy":"http://127.0.0.1:3"}})",
        R"({"options":{"database":"postgresql://***@other/shop"}})"})
    EXPECT_EQ(call("PUT", "/monitors/web", body).status, 422) << body;
  EXPECT_EQ(stored("web").target, kept.target);
  EXPECT_THAT(call("PUT", "/monitors/copy", R"({"kind":"service","target":"http://***@127.0.0.1:1/"})").body,
              HasSubstr("matches no stored secret"));
}

TEST_F(MonitorsTest, WithoutKindOnlyWhatIsNamedChanges) {
  put(R"({"kind":"service","target":"http://127.0.0.1:1","interval":60,"options":{"status":200,"text":"ok"},
    "thresholds":{"latency_ms":{"warning":500,"critical":1000},"certificate_days":{"warning":7}}})");
  put(R"({"thresholds":{"latency_ms":{"warning":300},"certificate_days":null},"options":{"text":null},
    "repair":{"command":"restart-web"}})");
  auto x = stored("web");
  EXPECT_EQ(x.target, "http://127.0.0.1:1");
  EXPECT_EQ(x.interval, std::chrono::minutes{1});
  EXPECT_EQ(x.options, (std::map<std::string, std::string>{{"status", "200"}}));
  ASSERT_EQ(x.limits.size(), 1u);
  EXPECT_EQ(x.limits[0].limits.warning, 300);
  EXPECT_EQ(x.limits[0].limits.critical, 1000);
  put(R"({"repair":{"most_per_hour":1}})");
  EXPECT_EQ(stored("web").repair.most_per_hour, 1u);
  EXPECT_FALSE(stored("web").repair.task_json.empty());
  put(R"({"repair":null})");
  EXPECT_TRUE(stored("web").repair.task_json.empty());
  put(R"({"kind":"service","target":"http://127.0.0.1:2"})"); // replaces all
  EXPECT_TRUE(stored("web").limits.empty());
  auto unknown = call("PUT", "/monitors/new", R"({"paused":true})");
  EXPECT_EQ(unknown.status, 422);
  EXPECT_EQ(error_field(unknown), "/kind");
}

TEST_F(MonitorsTest, HoursHaveThresholdsOfTheirOwn) {
  put(R"({"kind":"system","thresholds":{"cpu_percent":{"warning":80}}})");
  put(R"({"thresholds":{"cpu_percent":{"warning":95,"hours":[{"days":"mon-fri","from":"22:00","to":"06:00"}]}}})");
  auto x = stored("web");
  ASSERT_EQ(x.limits.size(), 2u);
  EXPECT_EQ(x.limits[0].limits.warning, 95); // the first whose time it is counts
  EXPECT_EQ(x.limits[0].hours.size(), 1u);
  EXPECT_EQ(x.limits[1].limits.warning, 80);
  put(R"({"thresholds":{"cpu_percent":{"warning":70}}})"); // of the rule without hours
  EXPECT_EQ(stored("web").limits[0].limits.warning, 95);
  EXPECT_EQ(stored("web").limits[1].limits.warning, 70);
  EXPECT_EQ(json_of(call("GET", "/monitors/web")).at("thresholds").at("cpu_percent").as_array().size(), 2u);
  put(R"({"thresholds":{"cpu_percent":[{"warning":1},{"warning":2,"hours":[{"from":"00:00","to":"01:00"}]}]}})");
  EXPECT_EQ(stored("web").limits[0].limits.warning, 1);
}

TEST_F(MonitorsTest, WhichValuesAreBadFollowsFromTheNumbersOrTheKind) {
  put(
    R"({"kind":"service","target":"x","thresholds":{"free":{"warning":20,"critical":5},"left":{"critical":5,"clear":9},
    "certificate_days":{"warning":21},"latency_ms":{"warning":1},"said":{"warning":1,"bad_when":"LOW"}}})");
  std::map<std::string, comparison> sides;
  for (const auto& rule : stored("web").limits)
    sides[rule.metric] = rule.limits.side;
  EXPECT_EQ(sides, (std::map<std::string, comparison>{{"free", comparison::below},
                                                      {"left", comparison::below},
                                                      {"certificate_days", comparison::below},
                                                      {"latency_ms", comparison::above},
                                                      {"said", comparison::below}}));
}

TEST_F(MonitorsTest, WhatIsWrongIsNamed) {
  const std::vector<std::array<const char*, 2>> wrong{
    {R"({})", "/kind"},
    {R"({"kind":"weather"})", "/kind"},
    {R"({"kind":"system","every":5})", "/every"},
    {R"({"kind":"system","interval":0.5})", "/interval"},
    {R"({"kind":"heartbeat","interval":"33d"})", "/interval"},
    {R"({"kind":"system","timeout":"25h"})", "/timeout"},
    {R"({"kind":"system","target":5})", "/target"},
    {R"({"kind":"system","options":[]})", "/options"},
    {R"({"kind":"system","options":{"a":[]}})", "/options/a"},
    {R"({"kind":"system","thresholds":[]})", "/thresholds"},
    {R"({"kind":"system","thresholds":{"":{}}})", "/thresholds/"},
    {R"({"kind":"system","thresholds":{"cpu":{"warning":"many"}}})", "/thresholds/cpu/warning"},
    {R"({"kind":"system","thresholds":{"cpu":{"above":5}}})", "/thresholds/cpu/above"},
    {R"({"kind":"system","thresholds":{"cpu":{"warning":5,"critical":1,"bad_when":"high"}}})",
     "/thresholds/cpu/critical"},
    {R"({"kind":"system","thresholds":{"cpu":{"warning":5,"critical":9,"clear":6}}})", "/thresholds/cpu/clear"},
    {R"({"kind":"system","thresholds":{"cpu":{"clear":6}}})", "/thresholds/cpu/clear"},
    {R"({"kind":"system","thresholds":{"cpu":{"warning":5,"hours":[{"from":"1"}]}}})", "/thresholds/cpu/hours/0/from"},
    {R"({"kind":"system","thresholds":{"cpu":{"warning":5,"bad_when":"odd"}}})", "/thresholds/cpu/bad_when"},
    {R"({"kind":"system","repair":{}})", "/repair/command"},
    {R"({"kind":"system","repair":{"command":"a","task":{"name":"b"}}})", "/repair/task"},
    {R"({"kind":"system","repair":{"task":{"name":"b","unique_key":"k"}}})", "/repair/task/unique_key"},
    {R"({"kind":"system","repair":{"command":"a","most_per_hour":61}})", "/repair/most_per_hour"},
    {R"({"kind":"system","name":"other"})", "/name"},
    {"[]", ""},
  };
  for (const auto& [body, field] : wrong) {
    auto reply = call("PUT", "/monitors/web", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field) << body;
  }
  EXPECT_EQ(call("PUT", "/monitors/web", "{").status, 400);
}

TEST_F(MonitorsTest, WhatReportsOnceADayMayBeLate) {
  put(R"({"kind":"heartbeat","target":"backup","interval":"25h"})");
  EXPECT_EQ(stored("web").interval, std::chrono::hours{25});
}

TEST_F(MonitorsTest, TheNodeRefusesFieldsOfTheDocument) {
  const auto refused = [&](const char* field, const char* method, const char* path, const char* body) {
    {
      std::lock_guard lock{node->mutex};
      node->refusal = {ec::invalid, field, "must not be"};
    }
    auto reply = call(method, path, body);
    EXPECT_EQ(reply.status, 422) << reply.body;
    return error_field(reply);
  };
  EXPECT_EQ(refused("/limits", "PUT", "/monitors/web", R"({"kind":"system"})"), "/thresholds");
  EXPECT_EQ(refused("/time_zone", "PUT", "/monitors/web", R"({"kind":"system"})"), "/time_zone");
  EXPECT_EQ(refused("/limits", "POST", "/monitors/test", R"({"kind":"system"})"), "/thresholds");
  const auto* values = "/monitors/values";
  EXPECT_EQ(refused("/metrics/0/unit", "POST", values, R"({"resource_id":"a"})"), "/unit");
  EXPECT_EQ(refused("/metrics/1/metric", "POST", values, R"([{"resource_id":"a"},{"resource_id":"b"}])"), "/1/name");
}

TEST_F(MonitorsTest, ListGetAndRemove) {
  put(R"({"kind":"service","target":"x"})");
  {
    std::lock_guard lock{node->mutex};
    node->monitors["web"].resources = {slow_service()};
  }
  auto list = json_of(call("GET", "/monitors")).at("monitors").as_array();
  ASSERT_EQ(list.size(), 1u);
  EXPECT_EQ(list[0].at("status").as_string(), "critical");
  auto resource = list[0].at("resources").at(0);
  EXPECT_EQ(resource.at("resource_id").as_string(), "http://127.0.0.1:1");
  EXPECT_EQ(resource.at("readings").at(0).at("name").as_string(), "latency_ms");
  EXPECT_EQ(resource.at("readings").at(0).at("bad_when").as_string(), "high");
  EXPECT_TRUE(resource.at("readings").at(1).at("value").is_null());
  EXPECT_EQ(resource.at("readings").at(1).at("note").as_string(), "no TLS");
  EXPECT_EQ(call("GET", "/monitors/none").status, 404);
  EXPECT_EQ(call("DELETE", "/monitors/web?by=ann").status, 200);
  EXPECT_EQ(call("DELETE", "/monitors/web").status, 404);
  EXPECT_EQ(node->removers, std::vector<std::string>{"ann"});
}

TEST_F(MonitorsTest, ATrialLooksAndKeepsNothing) {
  node->seen = {slow_service()};
  auto reply = call("POST", "/monitors/test", R"({"kind":"service","target":"http://127.0.0.1:1"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(json_of(reply).at("status").as_string(), "critical");
  EXPECT_TRUE(node->monitors.empty());
  put(R"({"kind":"service","target":"stored","interval":60})");
  EXPECT_EQ(call("POST", "/monitors/test", R"({"name":"web","timeout":1})").status, 200);
  ASSERT_EQ(node->tried_monitors.size(), 2u);
  EXPECT_EQ(node->tried_monitors[1].definition.target, "stored");
  EXPECT_EQ(node->tried_monitors[1].definition.timeout, std::chrono::seconds{1});
  EXPECT_EQ(error_field(call("POST", "/monitors/test", R"({"name":"none"})")), "/kind");
  EXPECT_EQ(error_field(call("POST", "/monitors/test", "{}")), "/kind");
}

TEST_F(MonitorsTest, ProgramsPushOneValueOrSeveral) {
  node->seen = {slow_service()};
  auto one = call("POST", "/monitors/values", R"({"resource_id":"queue","name":"length","value":12,"unit":"tasks",
    "warning":10,"critical":100,"time":"2026-12-20T10:00:00Z"})");
  ASSERT_EQ(one.status, 200) << one.body;
  EXPECT_EQ(json_of(one).at("status").as_string(), "critical");
  auto two = call("POST", "/monitors/values",
                  R"([{"resource_type":"agent","resource_id":"a1","name":"free","value":1,"warning":5,"critical":2},
    {"resource_type":"heartbeat","resource_id":"backup"}])");
  ASSERT_EQ(two.status, 200) << two.body;
  ASSERT_EQ(node->pushed.size(), 3u);
  EXPECT_EQ(node->pushed[0].resource_type, "custom");
  EXPECT_EQ(node->pushed[0].value, 12);
  EXPECT_EQ(node->pushed[0].limits->critical, 100);
  EXPECT_TRUE(node->pushed[0].time);
  EXPECT_EQ(node->pushed[1].limits->side, comparison::below);
  EXPECT_FALSE(node->pushed[2].value); // a sign of life
  EXPECT_FALSE(node->pushed[2].limits);
}

TEST_F(MonitorsTest, APushThatIsWrongBringsNothing) {
  const std::vector<std::array<const char*, 2>> wrong{
    {"{}", "/resource_id"},
    {"[]", ""},
    {"5", ""},
    {R"({"resource_id":"a","value":1})", "/name"},
    {R"({"resource_id":"a","name":"n","value":"1"})", "/value"},
    {R"({"resource_id":"a","name":"n","value":1,"clear":1})", "/warning"},
    {R"({"resource_id":"a","name":"n","value":1,"metric":"n"})", "/metric"},
    {R"([{"resource_id":"a","name":"n","value":1},{"name":"n"}])", "/1/resource_id"},
  };
  for (const auto& [body, field] : wrong) {
    auto reply = call("POST", "/monitors/values", body);
    EXPECT_EQ(reply.status, 422) << body << reply.body;
    EXPECT_EQ(error_field(reply), field) << body;
  }
  auto long_id = R"({"resource_id":")" + std::string(257, 'a') + R"("})";
  EXPECT_EQ(error_field(call("POST", "/monitors/values", long_id)), "/resource_id");
  EXPECT_TRUE(node->pushed.empty());
  std::string many = "[";
  for (int i = 0; i <= 1000; ++i)
    many += R"({"resource_id":"a","name":"n","value":1},)";
  many.back() = ']';
  EXPECT_THAT(call("POST", "/monitors/values", many).body, HasSubstr("1 to 1000 values"));
}

TEST_F(MonitorsTest, UptimeComesFromTheHistory) {
  put(R"({"kind":"service"})");
  node->monitors.at("web").created_at += std::chrono::minutes{1};
  EXPECT_THAT(call("GET", "/monitors/web").body, HasSubstr(R"("uptime":{"day":null,"month":null,"year":null})"));
  node->monitors.at("web").created_at -= std::chrono::hours{1};
  const auto* uptime = R"("uptime":{"day":2.0,"month":2.0,"year":2.0})"; // the mean of the fake series
  EXPECT_THAT(call("GET", "/monitors/web").body, HasSubstr(uptime));
  EXPECT_THAT(call("GET", "/monitors?uptime=true").body, HasSubstr(uptime));
  EXPECT_THAT(call("GET", "/monitors").body, testing::Not(HasSubstr("uptime")));
  EXPECT_EQ(call("GET", "/monitors?uptime=perhaps").status, 422);
}

TEST_F(MonitorsTest, AListThatLacksSomeUptimeIsMarkedAsIncomplete) {
  put(R"({"kind":"service"})");
  EXPECT_EQ(call("GET", "/monitors?uptime=true").headers.count("overwatch-cut-short"), 0U);
  {
    const std::lock_guard lock{node->mutex};
    auto& slow = node->monitors["slow"] = node->monitors.at("web");
    slow.name = "slow";
    slow.created_at -= std::chrono::hours{1};
  }
  EXPECT_EQ(call("GET", "/monitors?uptime=true").headers["overwatch-cut-short"], "true");
  EXPECT_EQ(call("GET", "/monitors").headers.count("overwatch-cut-short"), 0U);
}

// The released quickstart script matches these two fields as one string.
TEST_F(MonitorsTest, ResourcesDirectlyFollowTheStatus) {
  put(R"({"kind":"service"})");
  EXPECT_THAT(call("GET", "/monitors/web").body, testing::ContainsRegex(R"("status":"[a-z_]+","resources":\[)"));
}

TEST_F(MonitorsTest, NewDnsMonitorAsksDnsAndAStoredOneKeepsTheSystemLookup) {
  const std::string body = R"({"kind":"service","target":"dns:shop.test"})";
  put(body);
  EXPECT_EQ(stored("web").options.at("lookup"), "dns");
  {
    const std::lock_guard lock{node->mutex};
    node->monitors.at("web").definition.options.clear();
  }
  put(body);
  put(R"({"interval":60})");
  EXPECT_THAT(stored("web").options, testing::IsEmpty());
}

TEST_F(MonitorsTest, PingUrlsOfOtherServicesAreAccepted) {
  {
    const std::lock_guard lock{node->mutex};
    auto& dump = node->monitors["dump"];
    dump.name = "dump";
    dump.definition.kind = monitor_kind::heartbeat;
    dump.definition.options = {{ping_token_option, "t"}};
  }
  EXPECT_EQ(call("GET", "/ping/dump/t/start?rid=a&create=1").body, "OK");
  EXPECT_EQ(call("POST", "/ping/dump/t/log", "half done").body, "OK");
  EXPECT_EQ(call("GET", "/ping/dump/t?status=up&msg=OK&ping=").body, R"({"ok":true})");
  EXPECT_EQ(call("GET", "/ping/dump/t?status=down&msg=disk+full&ping=12.5").status, 200);
  EXPECT_EQ(call("POST", "/ping/dump/t/?other=%FF", "private").status, 204);
  EXPECT_THAT(call("GET", "/ping/dump/t?rid=" + std::string(200, 'x')).body, HasSubstr("at most 128 bytes"));
  EXPECT_THAT(call("GET", "/monitors/dump").body, HasSubstr(R"("message":"disk full")"));
  const std::lock_guard lock{node->mutex};
  std::vector<std::string> pings;
  for (const auto& x : node->pings)
    pings.push_back(std::string{name_of(x.kind)} + ':' + x.run + ':' + x.output);
  EXPECT_THAT(pings,
              testing::ElementsAre("start:a:", "log::half done", "success::OK", "failure::disk full", "success::"));
  EXPECT_EQ(node->pings.at(3).latency_ms, 12.5);
}
