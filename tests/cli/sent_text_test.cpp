#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

/// What people write comes to the node as they meant it, and back to them as it was.
namespace overwatch::cli {

namespace {

using testing::HasSubstr;

const std::string numbers = R"({"id":123456789012345678901234567890,"price":1.10,"most":1e400,"zero":-0})";

std::string utf16(const std::string& text) {
  std::string out{"\xFF\xFE"};
  for (char c : text)
    out.append({c, '\0'});
  return out;
}

} // namespace

TEST(SentTextTest, NumbersStayAsTheyWereTyped) {
  stub_node node;
  node.on("POST /tasks", {200, R"({"id":"t1","status":"queued"})"});
  EXPECT_EQ(run_command({"create-task", "n", "--payload", numbers, "--url", node.url()}).code, 0);
  EXPECT_THAT(node.last("POST /tasks").body, HasSubstr("\"payload\":" + numbers));

  const support::written_file task{R"({"name":"n","payload":)" + numbers + "}"};
  node.on("PUT /rules/r", {200, "{}"});
  node.on("PUT /schedules/s", {200, "{}"});
  EXPECT_EQ(run_command({"rules", "set", "r", "--task", task.path(), "--url", node.url()}).code, 0);
  EXPECT_THAT(node.last("PUT /rules/r").body, HasSubstr("\"payload\":" + numbers));
  EXPECT_EQ(run_command({"schedules", "set", "s", "--every", "5m", "--task", task.path(), "--url", node.url()}).code,
            0);
  EXPECT_THAT(node.last("PUT /schedules/s").body, HasSubstr("\"payload\":" + numbers));
}

TEST(SentTextTest, NumbersAreShownAsTheyAre) {
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1","status":"completed","payload":)" + numbers + R"(,"result":1.10})"});
  const auto shown = run_command({"show", "t1", "--url", node.url()}).out;
  EXPECT_THAT(shown, HasSubstr("\"id\": 123456789012345678901234567890,\n    \"price\": 1.10,\n    \"most\": 1e400,\n"
                               "    \"zero\": -0\n"));
  EXPECT_THAT(shown, HasSubstr("result\n  1.10\n"));
  node.on("GET /tasks/t1/logs?after=0",
          {200, R"({"entries":[{"sequence":1,"level":"info","message":"m","data":0.30000000000000004}]})"});
  EXPECT_THAT(run_command({"logs", "t1", "--url", node.url()}).out, HasSubstr("m  0.30000000000000004\n"));
}

TEST(SentTextTest, FilesOfOtherProgramsAreTaken) {
  const std::string workflow = R"({"name":"w","tasks":[{"name":"a"}]})";
  for (const auto& content : {workflow + "\r\n", "\xEF\xBB\xBF" + workflow + "\r\n"}) {
    stub_node node;
    node.on("POST /workflows", {200, R"({"id":"w1","status":"running","tasks":[]})"});
    const support::written_file file{content};
    const auto run = run_command({"workflow", "submit", file.path(), "--url", node.url()});
    EXPECT_EQ(run.code, 0) << run.err;
    EXPECT_EQ(node.last("POST /workflows").body, workflow + "\r\n");
  }
}

TEST(SentTextTest, WhatCannotBeReadIsNamed) {
  const auto error = [](const std::string& content) {
    const support::written_file file{content};
    const auto run = run_command({"workflow", "submit", file.path(), "--url", "http://127.0.0.1:1"});
    EXPECT_EQ(run.code, 2);
    return run.err;
  };
  EXPECT_THAT(error("{\"name\": \"Gr\xFC\xDF"
                    "e\"}"),
              HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_THAT(error(utf16("{}")), HasSubstr("is not UTF-8 text at line 1"));
  EXPECT_THAT(error("{\"name\": \"w\",}"), HasSubstr("not JSON at line 1, column 14"));
}

TEST(SentTextTest, ValuesOfKeysStayBytes) {
  stub_node node;
  node.on("PUT /keys/k", {200, R"({"version":1})"});
  const support::written_file file{"\xEF\xBB\xBF\xFF"};
  EXPECT_EQ(run_command({"keys", "put", "k", "--file", file.path(), "--url", node.url()}).code, 0);
  EXPECT_EQ(node.last("PUT /keys/k").body, "\xEF\xBB\xBF\xFF");
}

} // namespace overwatch::cli
