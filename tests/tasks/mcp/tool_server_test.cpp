#include "config/text/json.hpp"
#include "runtime/tasks/mcp/tool_server.hpp"

#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <fstream>
#include <future>
#include <thread>

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;
namespace json = boost::json;

namespace {

const std::function<bool()> never = [] { return false; };

std::shared_ptr<remote_attempt> attempt(const std::string& payload = "{}") {
  claimed_attempt what;
  what.task = {std::make_shared<task_spec>(), std::make_shared<std::string>(payload)};
  return std::make_shared<remote_attempt>(std::move(what));
}

// Over HTTP or not, in a version of the protocol with a greeting or without: all servers show the same.
class ToolServerTest : public testing::TestWithParam<std::pair<bool, bool>> {
protected:
  bool over_web() const { return GetParam().first; }

  void SetUp() override {
    std::signal(SIGPIPE, SIG_IGN); // as a node does
    std::vector<std::string> argv{"/usr/bin/env", "python3", TOOL_SERVER};
    if (GetParam().second)
      argv.emplace_back("--alone");
    if (over_web()) {
      argv.emplace_back("--http");
      web = std::make_unique<support::background_program>(argv, directory.path() + "/output");
      ASSERT_TRUE(support::eventually([this] { return web->output().find('\n') != std::string::npos; }));
      settings.url = "http://127.0.0.1:" + web->output().substr(0, web->output().find('\n')) + "/mcp";
      settings.token = "secret";
    } else {
      settings.argv = argv;
    }
    std::string problem;
    server = mcp::tool_server::connect("test", settings, never, problem);
    ASSERT_TRUE(server) << problem;
    std::string unread;
    ASSERT_TRUE(server->list_tools(never, unread)) << unread;
  }

  std::string failure_of(const std::string& tool, bool& retryable) {
    try {
      server->call(tool, *attempt());
    } catch (const attempt_failed& error) {
      retryable = error.retryable();
      return error.what();
    }
    return {};
  }

  support::scratch_directory directory;
  std::unique_ptr<support::background_program> web;
  mcp_server_settings settings;
  std::unique_ptr<mcp::tool_server> server;
};

} // namespace

INSTANTIATE_TEST_SUITE_P(Links, ToolServerTest,
                         testing::Values(std::pair{false, false}, std::pair{true, false}, std::pair{false, true},
                                         std::pair{true, true}),
                         [](const auto& x) {
                           return std::string{x.param.first ? "Web" : "Program"} +
                                  (x.param.second ? "WithoutGreeting" : "");
                         });

TEST_P(ToolServerTest, AllPagesOfToolsAreRead) {
  std::string problem;
  auto tools = server->list_tools(never, problem);
  ASSERT_TRUE(tools) << problem;
  EXPECT_THAT(*tools, ElementsAre("echo", "say", "fail", "steps", "slow", "hold", "crash", "refuse", "Odd/Name"));
}

TEST_P(ToolServerTest, APayloadReachesTheToolAndItsAnswerIsTheResult) {
  EXPECT_EQ(server->call("echo", *attempt(R"({"a":[1,2.50],"b":"ü"})")), R"({"a":[1,2.5],"b":"ü"})");
  EXPECT_EQ(server->call("say", *attempt()), "\"hello\"");
  const std::string in_a_header = R"({"where":{"region":"north"}})";
  EXPECT_EQ(server->call("echo", *attempt(in_a_header)), in_a_header);
}

TEST_P(ToolServerTest, ProgressAndLogReachTheTask) {
  auto own = attempt();
  EXPECT_EQ(server->call("steps", *own), R"({"steps": 4})");
  auto told = own->take_beat();
  EXPECT_EQ(told.percent, 25);
  EXPECT_EQ(told.message, "a quarter");
  ASSERT_EQ(told.lines.size(), 1u);
  EXPECT_EQ(told.lines[0].message, "it is late");
  EXPECT_EQ(told.lines[0].level, log_level::warning);
}

TEST_P(ToolServerTest, FailuresSayWhetherToTryAgain) {
  bool retryable = false;
  EXPECT_EQ(failure_of("fail", retryable), "there is no paper");
  EXPECT_TRUE(retryable);
  EXPECT_THAT(failure_of("refuse", retryable), HasSubstr("`size` is missing"));
  EXPECT_FALSE(retryable);
}

TEST_P(ToolServerTest, ACancelReachesTheServer) {
  auto file = directory.path() + "/cancelled";
  auto own = attempt(json::serialize(json::object{{"file", file}}));
  std::thread canceller{[&] {
    EXPECT_TRUE(support::eventually([&] { return std::ifstream{file + ".begun"}.good(); }));
    own->stop(stop_reason::cancelled);
  }};
  EXPECT_THROW(server->call("slow", *own), attempt_failed);
  canceller.join();
  EXPECT_TRUE(support::eventually([&] { return std::ifstream{file}.good(); }));
}

TEST_P(ToolServerTest, ACallWhoseServerDiesIsLost) {
  try {
    server->call("crash", *attempt());
    ADD_FAILURE() << "it was answered";
  } catch (const attempt_lost& error) {
    if (!over_web()) {
      EXPECT_THAT(error.what(), HasSubstr("exit status 3: out of memory"));
      EXPECT_FALSE(server->alive());
    }
    EXPECT_TRUE(!server->alive() || server->take_change()) << "whether it is there is looked at soon";
  }
}

TEST(CalmServerTest, ALongCallHoldsUpNobodyButTheServer) {
  std::signal(SIGPIPE, SIG_IGN);
  support::scratch_directory directory;
  mcp_server_settings settings;
  settings.argv = {"/usr/bin/env", "python3", TOOL_SERVER, "--calm"};
  std::string problem;
  auto server = mcp::tool_server::connect("calm", settings, never, problem);
  ASSERT_TRUE(server) << problem;
  auto file = directory.path() + "/go";
  auto held = std::async(std::launch::async, [&] {
    return server->call("hold", *attempt(json::serialize(json::object{{"file", file}})));
  });
  EXPECT_TRUE(support::eventually([&] { return std::ifstream{file + ".begun"}.good(); }));
  auto cancelled = attempt(json::serialize(json::object{{"more than a pipe holds", std::string(300'000, 'x')}}));
  cancelled->stop(stop_reason::cancelled);
  EXPECT_THROW(server->call("echo", *cancelled), attempt_failed);
  auto tools = std::async(std::launch::async, [&] { return server->list_tools(never, problem, milliseconds{1}); });
  EXPECT_EQ(tools.wait_for(milliseconds{500}), std::future_status::timeout) << "it waits for the call";
  std::ofstream{file} << "go";
  EXPECT_EQ(held.get(), "\"held\"");
  tools.get(); // too late or not, it ends
  EXPECT_TRUE(server->alive());
}

TEST(ToolServerFailureTest, WhatCannotBeReachedSaysWhy) {
  std::signal(SIGPIPE, SIG_IGN); // as a node does
  std::string problem;
  mcp_server_settings x;
  x.argv = {"/no/such/program"};
  EXPECT_FALSE(mcp::tool_server::connect("a", x, never, problem));
  EXPECT_THAT(problem, HasSubstr("/no/such/program"));
  x.argv = {"/bin/true"};
  EXPECT_FALSE(mcp::tool_server::connect("a", x, never, problem));
  EXPECT_THAT(problem, HasSubstr("exit status 0"));
}

TEST(ServedTypesTest, NamesBecomeTaskTypes) {
  std::vector<std::string> problems;
  mcp_server_settings x;
  EXPECT_THAT(mcp::served_types("files", x, {"read_file", "Odd/Name", "odd_name", std::string(80, 'a')}, problems),
              ElementsAre(Pair("mcp.files.odd_name", "Odd/Name"), Pair("mcp.files.read_file", "read_file")));
  EXPECT_EQ(problems.size(), 2u);
  problems.clear();
  x.tools = {{"read_file", "read"}, {"gone", "gone"}};
  EXPECT_THAT(mcp::served_types("files", x, {"read_file", "write_file"}, problems),
              ElementsAre(Pair("read", "read_file")));
  EXPECT_THAT(problems, ElementsAre("the server has no tool gone"));
}

TEST(RequestHeadersTest, ArgumentsTravelInHeadersAsTheSchemaSays) {
  auto schema = json::parse(R"({"type":"object","properties":{
    "a":{"type":"string","x-mcp-header":"Where"},"b":{"properties":{"c":{"type":"integer","x-mcp-header":"Size"}}},
    "d":{"type":"boolean","x-mcp-header":"Dry"}}})");
  auto mirrored = mcp::mirrored_in(schema);
  ASSERT_TRUE(mirrored);
  auto parameters = json::parse(R"({"name":"t","arguments":{"a":" ü","b":{"c":42},"d":null}})").as_object();
  EXPECT_THAT(
    mcp::request_headers("tools/call", parameters, *mirrored),
    ElementsAre("Mcp-Method: tools/call", "Mcp-Name: t", "Mcp-Param-size: 42", "Mcp-Param-where: =?base64?IMO8?="));
  EXPECT_THAT(mcp::request_headers("tools/list", {}, {}), ElementsAre("Mcp-Method: tools/list"));
  for (const auto* wrong :
       {R"({"properties":{"a":{"type":"number","x-mcp-header":"A"}}})",
        R"({"properties":{"a":{"type":"string","x-mcp-header":"A b"}}})",
        R"({"properties":{"a":{"type":"string","x-mcp-header":"A"},"b":{"type":"string","x-mcp-header":"a"}}})"})
    EXPECT_FALSE(mcp::mirrored_in(json::parse(wrong))) << wrong;
}

TEST(RequestHeadersTest, NumbersTravelAsTheyWereWritten) {
  json::value parameters;
  ASSERT_FALSE(parse_json(R"({"name":"t","arguments":{"size":1.0}})", {}, parameters));
  EXPECT_THAT(mcp::request_headers("tools/call", parameters.as_object(), {{"Mcp-Param-size", {"size"}}}),
              ElementsAre("Mcp-Method: tools/call", "Mcp-Name: t", "Mcp-Param-size: 1.0"));
}

TEST(TaskResultTest, WhatIsNoJsonIsText) {
  auto of = [](const char* text) { return mcp::task_result(json::parse(text)); };
  EXPECT_EQ(of(R"({"content":[{"type":"text","text":"{\"a\":1}"}]})"), R"({"a":1})");
  EXPECT_EQ(of(R"({"content":[{"type":"text","text":"a \"b\""}]})"), R"("a \"b\"")");
  EXPECT_EQ(of(R"({"content":[{"type":"image","data":"x"}]})"), R"({"content":[{"type":"image","data":"x"}]})");
  EXPECT_THROW(of("[]"), attempt_failed);
}
