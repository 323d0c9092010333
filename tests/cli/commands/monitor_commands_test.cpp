#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

const std::string slow =
  R"({"monitor":"web","resource_type":"service","resource_id":"http://127.0.0.1:1","node":"n1","status":"critical",
  "problem":null,"checked_at":"2026-11-22T05:06:16.000000Z","readings":[
  {"name":"up","value":1E0,"unit":"bool","status":"healthy","warning":null,"critical":null,"note":null},
  {"name":"latency_ms","value":1.5E3,"unit":"ms","status":"critical","warning":5E2,"critical":1E3,"note":"bad \u001b[2J"}]})";

const std::string web =
  R"({"name":"web","kind":"service","description":"","target":"http://127.0.0.1:1","options":{"text":"ok"},"node":null,
  "interval":30,"timeout":5,"thresholds":{"latency_ms":[{"warning":2E3,"critical":null,"clear":null,"for":0,"bad_when":
  "high","hours":[{"days":["mon"],"from":"22:00","to":"06:00"}]},{"warning":5E2,"critical":1E3,"clear":3E2,"for":60,
  "bad_when":"high","hours":[]}]},"time_zone":"UTC","depends_on":["db"],"repair":{"task":{"name":"restart-web","payload":
  {"command":"restart-web"}},"most_per_hour":3,"check_after":30},"paused":false,"by":"ann","created_at":
  "2026-11-22T05:06:16.000000Z","status":"critical","resources":[)" +
  slow + "]}";

// What a PUT of `web` sends.
boost::json::value put_of_web(std::vector<std::string> arguments) {
  stub_node node;
  node.on("PUT /monitors/web", {200, web});
  arguments.insert(arguments.end(), {"--by", "ann", "--url", node.url()});
  const auto run = run_command(arguments);
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.out, "web  active\n");
  return boost::json::parse(node.last("PUT /monitors/web").body);
}

} // namespace

TEST(MonitorsTest, AreListedWithWhatIsWrong) {
  stub_node node;
  node.on("GET /monitors?uptime=true",
          {200, R"({"monitors":[)" + web +
                  R"(,{"name":"x","kind":"system","target":"","paused":true,"status":"no_data","resources":[]}]})"});
  const auto run = run_command({"monitors", "--url", node.url()});
  EXPECT_EQ(run.code, 0);
  EXPECT_EQ(run.out, "MONITOR  STATUS    KIND     TARGET              RESOURCES  NOTE\n"
                     "web      critical  service  http://127.0.0.1:1          1  latency_ms 1500 ms\n"
                     "x        paused    system                               0\n");
}

TEST(MonitorsTest, ShowUptimeAndPingUrl) {
  stub_node node;
  const std::string backup = R"({"name":"backup","kind":"heartbeat","target":"","status":"healthy","resources":[],
    "ping_path":"/api/overwatch/ping/backup/t","uptime":{"day":100,"month":99.951,"year":null}})";
  node.on("GET /monitors?uptime=true", {200, R"({"monitors":[)" + backup + "]}"});
  node.on("GET /monitors/backup", {200, backup});
  EXPECT_THAT(run_command({"monitors", "--url", node.url()}).out, HasSubstr("100% 99.951% -"));
  EXPECT_THAT(run_command({"monitors", "show", "backup", "--url", node.url()}).out,
              HasSubstr(node.url() + "/api/overwatch/ping/backup/t\n"));
}

TEST(MonitorsTest, TheListReportsMissingUptime) {
  stub_node node;
  node.on("GET /monitors?uptime=true", {200, R"({"monitors":[]})", "Overwatch-Cut-Short: true\r\n"});
  EXPECT_THAT(run_command({"monitors", "--url", node.url()}).err, HasSubstr("could not be read in time"));
}

TEST(MonitorsTest, ShowSaysWhatIsBadAndWhatIsDone) {
  stub_node node;
  node.on("GET /monitors/web", {200, web});
  const auto run = run_command({"monitors", "show", "web", "--url", node.url()});
  EXPECT_THAT(run.out, HasSubstr("threshold    latency_ms: warning 2000; mon 22:00-06:00\n"));
  EXPECT_THAT(run.out, HasSubstr("threshold    latency_ms: warning 500, critical 1000, clears at 300, after 1m 00s\n"));
  EXPECT_THAT(run.out, HasSubstr("repair       restart-web, at most 3 per hour, checked after 30.0 s\n"));
  EXPECT_THAT(run.out, HasSubstr("latency_ms  1500 ms  critical"));
  EXPECT_THAT(run.out, HasSubstr("bad \\x1b[2J"));
}

TEST(MonitorsTest, TagsFailuresAndHeadersBecomeOptions) {
  const auto body = put_of_web({"monitors", "set", "web", "--tag", "db", "--tag", "prod", "--failures", "3", "--option",
                                "header.Accept=a/b, c/d;q=1", "--option", R"(body=["a","b"])"});
  EXPECT_EQ(body.at("options"), boost::json::parse(R"({"tags":"db,prod","failures":"3",
    "header.Accept":"a/b, c/d;q=1","body":"[\"a\",\"b\"]"})"));
}

TEST(MonitorsTest, AddSaysEverything) {
  EXPECT_EQ(
    put_of_web({"monitors",
                "add",
                "web",
                "--kind",
                "service",
                "--target",
                "http://127.0.0.1:1",
                "--every",
                "30s",
                "--timeout",
                "2s",
                "--option",
                "text=ok",
                "--warning",
                "latency_ms=500",
                "--critical",
                "latency_ms=2000",
                "--clear",
                "latency_ms=300",
                "--lasting",
                "latency_ms=1m",
                "--warning",
                "days=7",
                "--low",
                "days",
                "--depends-on",
                "db",
                "--repair",
                "restart-web",
                "--repairs-per-hour",
                "3",
                "--check-after",
                "10s"}),
    boost::json::parse(R"({"kind":"service","target":"http://127.0.0.1:1","interval":3E1,"timeout":2E0,"options":
    {"text":"ok"},"thresholds":{"latency_ms":{"warning":5E2,"critical":2E3,"clear":3E2,"for":6E1},"days":{"warning":7E0,
    "bad_when":"low"}},"depends_on":["db"],"repair":{"command":"restart-web","most_per_hour":3,"check_after":1E1},
    "by":"ann"})"));
}

TEST(MonitorsTest, SetSendsOnlyWhatIsNamed) {
  EXPECT_EQ(put_of_web({"monitors", "set", "web", "--repair", "restart-web"}),
            boost::json::parse(R"({"repair":{"command":"restart-web"},"by":"ann"})"));
  EXPECT_EQ(put_of_web({"monitors", "set", "web", "--no-repair", "--usual", "latency_ms"}),
            boost::json::parse(R"({"thresholds":{"latency_ms":null},"repair":null,"by":"ann"})"));
  EXPECT_EQ(put_of_web({"monitors", "set", "web", "--warning", "latency_ms=9", "--hours", "mon-fri 22:00-06:00"}),
            boost::json::parse(R"({"thresholds":{"latency_ms":{"warning":9E0,"hours":[{"days":"mon-fri","from":"22:00",
    "to":"06:00"}]}},"by":"ann"})"));
}

TEST(MonitorsTest, PauseResumeAndRemove) {
  stub_node node;
  node.on("PUT /monitors/web", {200, R"({"paused":true})"});
  node.on("PUT /monitors/web", {200, R"({"paused":false})"});
  EXPECT_EQ(run_command({"monitors", "pause", "web", "--url", node.url()}).out, "web  paused\n");
  EXPECT_EQ(node.last("PUT /monitors/web").body, R"({"paused":true})");
  EXPECT_EQ(run_command({"monitors", "resume", "web", "--url", node.url()}).out, "web  active\n");
  EXPECT_EQ(run_command({"monitors", "remove", "web", "--url", node.url()}).code, 4);
  EXPECT_THAT(node.last("DELETE /monitors/web").target, HasSubstr("?by="));
}

TEST(MonitorsTest, AGraphSaysWhyMonitorsCannotBeRead) {
  stub_node node;
  node.on("GET /monitors", {401, R"({"error":{"message":"an access key is needed"}})"});
  const auto run = run_command({"monitors", "graph", "system", "cpu_percent", "--url", node.url()});
  EXPECT_NE(run.code, 0);
  EXPECT_THAT(run.err, testing::Not(HasSubstr("no monitor reports")));
}

TEST(MonitorsTest, ATrialFailsWhenSomethingIsWrong) {
  stub_node node;
  node.on("POST /monitors/test", {200, R"({"status":"critical","resources":[)" + slow + "]}"});
  node.on("POST /monitors/test", {200, R"({"status":"healthy","resources":[]})"});
  const auto run = run_command({"monitors", "test", "web", "--url", node.url()});
  EXPECT_EQ(run.code, 1);
  EXPECT_EQ(node.last("POST /monitors/test").body, R"({"name":"web"})");
  EXPECT_THAT(run.out, HasSubstr("latency_ms  1500 ms  critical"));
  EXPECT_EQ(run_command({"monitors", "test", "--kind", "system", "--url", node.url()}).code, 0);
  EXPECT_EQ(node.last("POST /monitors/test").body, R"({"kind":"system"})");
}

TEST(MonitorsTest, ProgramsPushValuesAndSignsOfLife) {
  stub_node node;
  node.on("POST /monitors/values", {200, R"({"status":"critical","resources":[)" + slow + "]}"});
  const auto run = run_command({"monitors", "push", "orders", "waiting=12", "age=1.5", "--unit", "s", "--warning",
                                "waiting=10", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err; // it was taken, whatever it says
  EXPECT_EQ(boost::json::parse(node.last("POST /monitors/values").body),
            boost::json::parse(R"([{"resource_id":"orders","name":"waiting","value":1.2E1,"unit":"s","warning":1E1},
    {"resource_id":"orders","name":"age","value":1.5E0,"unit":"s"}])"));
  run_command({"monitors", "push", "backup", "--type", "heartbeat", "--url", node.url()});
  EXPECT_EQ(boost::json::parse(node.last("POST /monitors/values").body),
            boost::json::parse(R"([{"resource_id":"backup","resource_type":"heartbeat"}])"));
}

TEST(MonitorCommandsTest, SecondValueForOneOptionIsRefused) {
  const auto code_of = [](const char* flag) {
    return run_command(
             {"monitors", "test", "--kind", "service", flag, "a=1", flag, "a=2", "--url", "http://127.0.0.1:1"})
      .code;
  };
  EXPECT_EQ(code_of("--option"), 2);
  EXPECT_NE(code_of("--warning"), 2) << "the last threshold wins";
}

} // namespace overwatch::cli
