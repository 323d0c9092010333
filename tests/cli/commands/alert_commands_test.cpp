#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

const std::string id = "01a201dd-1ea5-7000-8000-3530ffd7c7f1";
const std::string task = "01a201dd-2000-7000-8000-000000000001";

// An alert that is over, without the end of its object.
const std::string slow_web =
  R"({"id":")" + id +
  R"(","state":"resolved","severity":"critical","message":"web: latency_ms is 1500 ms \u001b[2J","monitor":"web",
  "resource_type":"service","resource_id":"http://127.0.0.1:1","metric":"latency_ms","node":"n1","reading":{"name":
  "latency_ms","value":4E1,"unit":"ms","status":"healthy","warning":5E2,"critical":1E3,"note":null},"no_data":false,
  "flapping":false,"held_by":null,"acknowledged_by":null,"started_at":"2026-11-22T05:06:00.000000Z","changed_at":
  "2026-11-22T05:07:00.000000Z","resolved_at":"2026-11-22T05:07:00.000000Z")";

const std::string story = slow_web + R"(,"story":[
  {"time":"2026-11-22T05:06:00.000000Z","step":"raised","text":"latency_ms is 1500 ms","by":null,"task":null},
  {"time":"2026-11-22T05:06:01.000000Z","step":"repair","text":"restart-web","by":null,"task":")" +
                          task + R"("},
  {"time":"2026-11-22T05:06:31.000000Z","step":"repaired","text":"","by":null,"task":")" +
                          task + R"("},
  {"time":"2026-11-22T05:07:00.000000Z","step":"resolved","text":"it has cleared","by":"ann","task":null}]})";

} // namespace

TEST(AlertsTest, AreListedAndNoneIsSaid) {
  stub_node node;
  node.on("GET /alerts?", {200, R"({"alerts":[)" + slow_web + R"(}],"next":")" + id + R"(","open":1})"});
  node.on("GET /alerts?limit=100", {200, R"({"alerts":[],"next":null,"open":0})"});
  const auto run = run_command({"alerts", "--url", node.url()});
  EXPECT_EQ(run.code, 0);
  EXPECT_EQ(run.out,
            "ID                                    SEVERITY  STATE     SINCE                    LASTED  WHAT\n" + id +
              "  critical  resolved  2026-11-22 05:06:00 UTC  1m 00s  web: latency_ms is 1500 ms \\x1b[2J\n"
              "more alerts match: raise --limit to see them\n");
  EXPECT_EQ(run_command({"alerts", "list", "--url", node.url()}).out, "no open alerts\n");
}

TEST(AlertsTest, HistoryHasThoseThatAreOver) {
  stub_node node;
  node.on("GET /alerts?state=open,acknowledged,resolved&monitor=web%2A&limit=5",
          {200, R"({"alerts":[],"next":null,"open":0})"});
  EXPECT_EQ(run_command({"alerts", "history", "--limit", "5", "--monitor", "web*", "--url", node.url()}).out,
            "no alerts\n");
}

TEST(AlertsTest, OneTellsItsStory) {
  stub_node node;
  node.on("GET /alerts/" + id, {200, story});
  node.on(
    "GET /tasks/" + task,
    {200, R"({"id":")" + task + R"(","name":"restart-web","status":"completed","execution_time":1.25,"error":null})"});
  node.on("GET /tasks/" + task + "/logs", {200, R"({"entries":[{"message":"started \u001b"}]})"});
  const auto run = run_command({"alerts", "show", id, "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(run.out, HasSubstr("latest value  latency_ms 40 ms, warning at 500, critical at 1000\n"));
  EXPECT_THAT(run.out, HasSubstr("duration      1m 00s\n"));
  EXPECT_THAT(run.out, HasSubstr("\n\n2026-11-22 05:06:00 UTC  raised        latency_ms is 1500 ms\n"
                                 "2026-11-22 05:06:01 UTC  repair        restart-web\n"
                                 "                         task " +
                                 task +
                                 "  restart-web  completed in 1.25 s\n"
                                 "                           | started \\x1b\n"
                                 "2026-11-22 05:06:31 UTC  repaired    "));
  EXPECT_THAT(run.out, HasSubstr("2026-11-22 05:07:00 UTC  resolved      it has cleared (ann)\n"));
  EXPECT_EQ(run_command({"alerts", "show", id, "--json", "--url", node.url()}).out, story + "\n");
}

TEST(AlertsTest, AStoryOutlivesItsTasks) {
  stub_node node;
  node.on("GET /alerts/" + id, {200, story});
  const auto run = run_command({"alerts", "show", id, "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(run.out, HasSubstr("task " + task + "  is no longer stored\n"));
  node.on("GET /tasks/" + task, {503, "{}"});
  EXPECT_THAT(run_command({"alerts", "show", id, "--url", node.url()}).out,
              HasSubstr("task " + task + "  cannot be read now\n"));
}

TEST(AlertsTest, AreFoundByTheFrontOfTheirIds) {
  stub_node node;
  node.on("GET /alerts?cursor=01a201dd-ffff-ffff-ffff-ffffffffffff&limit=11&state=open,acknowledged,resolved",
          {200, R"({"alerts":[)" + slow_web + R"(}],"next":null,"open":0})"});
  node.on("POST /alerts/" + id + "/ack", {200, R"({"state":"acknowledged"})"});
  const auto run = run_command({"alerts", "ack", "01a201dd", "--reason", "I look", "--by", "ann", "--url", node.url()});
  EXPECT_EQ(run.out, id + "  acknowledged\n") << run.err;
  EXPECT_EQ(node.last("POST /alerts").body, R"({"reason":"I look","by":"ann"})");
}

TEST(AlertsTest, OneRefusalDoesNotKeepTheOthers) {
  stub_node node;
  node.on("POST /alerts/" + id + "/resolve", {200, R"({"state":"resolved"})"});
  const auto run = run_command({"alerts", "resolve", task, id, "--url", node.url()});
  EXPECT_EQ(run.code, 4);
  EXPECT_EQ(run.out, id + "  resolved\n");
  EXPECT_THAT(run.err, HasSubstr(task));
}

TEST(AlertsTest, StatusHasThemInOneLine) {
  stub_node node;
  node.on("GET /status", {200, R"({"running":true,"health_status":"healthy"})"});
  node.on("GET /alerts?limit=1", {503, "{}"});
  node.on("GET /alerts?limit=1", {200, R"({"alerts":[)" + slow_web + R"(}],"next":null,"open":2})"});
  const auto unknown = run_command({"status", "--url", node.url()});
  EXPECT_EQ(unknown.code, 0);
  EXPECT_THAT(unknown.out, HasSubstr("  unknown: the leader is not responding\n"));
  EXPECT_THAT(run_command({"status", "--url", node.url()}).out,
              HasSubstr("  2 open; newest: web: latency_ms is 1500 ms \\x1b[2J\n"));
}

TEST(AlertsTest, OneShowsItsStateAtEachReceiver) {
  stub_node node;
  node.on("GET /alerts/" + id, {200, slow_web + R"(,"story":[],"deliveries":[
    {"receiver":"ops","state":"muted","muted_by":"silence upgrade"},
    {"receiver":"chat","state":"retrying","error":"HTTP 404"}]})"});
  EXPECT_THAT(run_command({"alerts", "show", id, "--url", node.url()}).out,
              HasSubstr("ops       muted     -              by silence upgrade\n"
                        "chat      retrying  -              HTTP 404\n"));
}

TEST(AlertsTest, StatusNamesAFailingReceiver) {
  stub_node node;
  node.on("GET /status", {200, R"({"running":true,"health_status":"healthy"})"});
  node.on("GET /alerts?limit=1", {200, R"({"alerts":[)" + slow_web + R"(}],"next":null,"open":1})"});
  node.on("GET /receivers", {200, R"({"receivers":[{"name":"chat","status":"failing","error":"HTTP 404"}]})"});
  EXPECT_THAT(run_command({"status", "--url", node.url()}).out, HasSubstr("chat is failing since"));
}

} // namespace overwatch::cli
