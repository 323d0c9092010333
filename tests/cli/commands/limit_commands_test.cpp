#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::cli {

namespace {

const std::string paused_limit = R"({"name":"rate:mail","kind":"rate","key":"mail","limit":10,"per":60,)"
                                 R"("overridden":true,"paused":true,"held_until":null,"waiting":120,"running":2})";

} // namespace

TEST(LimitCommandsTest, ListShowsCountsAndState) {
  stub_node node;
  node.on("GET /limits?", {200, R"({"limits":[)" + paused_limit + R"(],"next":"rate:mail"})"});
  const auto result = run_command({"limits", "--url", node.url()});
  EXPECT_THAT(result.out, testing::ContainsRegex("rate:mail +10 in .*override. +120 +2 +paused"));
  EXPECT_THAT(result.err, testing::HasSubstr("--after rate:mail"));
}

TEST(LimitCommandsTest, EachChangeSendsOnlyItsFields) {
  stub_node node;
  node.on("PATCH /limits/rate%3Amail", {200, paused_limit});
  node.on("DELETE /limits/rate%3Amail", {200, paused_limit});
  auto sent = [&](const std::string& command, std::vector<std::string> more = {}) {
    more.insert(more.begin(), {"limits", command, "rate:mail", "--url", node.url()});
    EXPECT_EQ(run_command(more).code, 0) << command;
    return node.last(command == "reset" ? "DELETE " : "PATCH ").body;
  };
  EXPECT_EQ(sent("set", {"100", "--per", "1m"}), R"({"limit":100,"per":60.0})");
  EXPECT_EQ(sent("pause"), R"({"paused":true})");
  EXPECT_EQ(sent("pause", {"--for", "10s"}), R"({"hold":10.0})");
  EXPECT_EQ(sent("resume"), R"({"paused":false})");
  EXPECT_EQ(sent("reset"), "");
}

TEST(LimitCommandsTest, SetSlotsReportsTheWorkersThatItDoesNotAffect) {
  stub_node node;
  node.on("PUT /pools/job", {200, R"({"task_type":"job","slots":2,"unaffected_workers":3})"});
  EXPECT_THAT(run_command({"set-slots", "job", "2", "--url", node.url()}).out,
              testing::HasSubstr("attached workers (3) keep their own slots"));
}

} // namespace overwatch::cli
