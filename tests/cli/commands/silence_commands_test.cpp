#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

const std::string on_sundays =
  R"({"name":"nightly","active":false,"monitor":"*","resource_type":null,"resource_id":null,"metric":"cpu_percent","node":
  null,"reason":"window \u001b","by":"ann","starts_at":"2020-11-22T05:06:16.000000Z","ends_at":null,"hours":[{"days":
  ["sun"],"from":"02:00","to":"04:00"}],"time_zone":"Europe/Berlin"})";

} // namespace

TEST(SilenceTest, AreListed) {
  stub_node node;
  node.on("GET /silences?matches=true", {200, R"({"silences":[)" + on_sundays + "]}"});
  node.on("GET /silences?matches=true", {200, R"({"silences":[]})"});
  EXPECT_EQ(run_command({"silence", "--url", node.url()}).out,
            "SILENCE  NOW  OF                            WHEN                           BY   REASON\n"
            "nightly  -    monitor=* metric=cpu_percent  sun 02:00-04:00 Europe/Berlin  ann  window \\x1b\n");
  EXPECT_EQ(run_command({"silence", "list", "--url", node.url()}).out, "no silences\n");
}

TEST(SilenceTest, GetANameOrHaveOne) {
  stub_node node;
  node.on("POST /silences", {200, on_sundays});
  node.on("PUT /silences/nightly", {200, on_sundays});
  const auto run = run_command({"silence", "add", "web", "--for", "2h", "--starts", "2026-12-20 10:00", "--reason",
                                "upgrade", "--by", "ann", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_THAT(run.out,
              HasSubstr("nightly  suppresses notifications for monitor=* metric=cpu_percent, sun 02:00-04:00"));
  const auto sent = boost::json::parse(node.last("POST /silences").body);
  EXPECT_EQ(sent.at("monitor").as_string(), "web");
  EXPECT_EQ(sent.at("reason").as_string(), "upgrade");
  EXPECT_EQ(std::string{sent.at("ends_at").as_string()}.substr(0, 19), "2026-12-20T12:00:00");
  run_command({"silence", "add", "web", "--starts", "+2h", "--for", "1h", "--reason", "later", "--url", node.url()});
  EXPECT_THAT(node.last("POST /silences").body,
              testing::AllOf(HasSubstr(R"("starts_at":"+7200000ms")"), HasSubstr(R"("ends_at":"+10800000ms")")));
  run_command({"silence", "add", "*", "--name", "nightly", "--hours", "sun 02:00-04:00", "--time-zone", "Europe/Berlin",
               "--reason", "window", "--by", "ann", "--url", node.url()});
  EXPECT_EQ(boost::json::parse(node.last("PUT /silences/nightly").body),
            boost::json::parse(R"({"by":"ann","reason":"window","monitor":"*","time_zone":"Europe/Berlin","hours":[
    {"days":"sun","from":"02:00","to":"04:00"}]})"));
}

TEST(SilenceTest, RemoveNamesWho) {
  stub_node node;
  EXPECT_EQ(run_command({"silence", "remove", "nightly", "--url", node.url()}).code, 4);
  EXPECT_THAT(node.last("DELETE /silences/nightly").target, HasSubstr("?by="));
}

TEST(SilenceTest, ATagSelectsMonitorsAndSchedulesAsForAReceiver) {
  stub_node node;
  node.on("GET /monitors",
          {200, R"({"monitors":[{"name":"pg","options":{"tags":"db, eu"}},{"name":"web","options":{}}]})"});
  node.on("GET /schedules",
          {200, R"({"schedules":[{"name":"dump","task":{"tags":["db"]}},{"name":"mail","task":{}}]})"});
  node.on("POST /silences", {200, on_sundays});
  const auto add = [&](const char* tag) {
    return run_command({"silence", "add", "--tag", tag, "--for", "2h", "--reason", "move", "--url", node.url()});
  };
  const auto run = add("d*");
  EXPECT_EQ(std::count(run.out.begin(), run.out.end(), '\n'), 2) << run.err;
  EXPECT_THAT(node.last("POST /silences").body, HasSubstr(R"("resource_type":"schedule","resource_id":"dump")"));
  add("eu");
  EXPECT_THAT(node.last("POST /silences").body, HasSubstr(R"("monitor":"pg")"));
  EXPECT_THAT(add("us").err, HasSubstr("no monitor or schedule has the tag us"));
}

TEST(SilenceTest, ANameThatNoMonitorHasSelectsItsSchedule) {
  stub_node node;
  node.on("PUT /silences/draft?dry_run=true", {200, R"({"matches":{"count":0,"first":[]}})"});
  node.on("PUT /silences/draft?dry_run=true",
          {200, R"({"matches":{"count":1,"first":[{"kind":"schedule","name":"offsite"}]}})"});
  node.on("POST /silences", {200, on_sundays});
  EXPECT_EQ(run_command({"silence", "add", "offsite", "--for", "2h", "--reason", "move", "--url", node.url()}).code, 0);
  const auto sent = node.last("POST /silences").body;
  EXPECT_THAT(sent, HasSubstr(R"("resource_type":"schedule","resource_id":"offsite")"));
  EXPECT_THAT(sent, testing::Not(HasSubstr("monitor")));
}

} // namespace overwatch::cli
