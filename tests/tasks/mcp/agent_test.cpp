// Real nodes: agents use one, and the tools of servers run its tasks.

#include "runtime/tasks/mcp/tool_server.hpp"
#include "tests/cluster/node_fixture.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <filesystem>
#include <fstream>

using namespace overwatch;
using testing::Contains;
using testing::HasSubstr;
namespace json = boost::json;

namespace {

class AgentTest : public node_fixture {
protected:
  AgentTest() {
    std::signal(SIGPIPE, SIG_IGN);
    options_.more_config = "mcp {\n"
                           "  test { argv = [\"python3\", \"" TOOL_SERVER "\"], slots = 2 }\n"
                           "  node { argv = [\"" +
                           options_.binary +
                           "\", \"mcp\"], tools = { submit_task = \"delegate\" } }\n"
                           "  away { argv = [\"/bin/false\"], tools = { look = \"look_later\" } }\n"
                           "}\n";
    options_.max_lost = 1;
    start();
  }

  /// A task of a type that becomes known once its server has answered.
  std::string submitted(const std::string& type, const json::object& payload = {}) {
    json::object task{{"name", type}, {"task_type", type}, {"payload", payload}};
    std::string id;
    auto taken = support::eventually([&] {
      auto reply = client_->post("/tasks", json::serialize(task));
      if (reply.status == 200)
        id = text_at(json::parse(reply.body).as_object(), "id");
      return !id.empty();
    });
    EXPECT_TRUE(taken) << type;
    return id;
  }

  static std::string use(mcp::tool_server& agent, const std::string& tool, const json::object& arguments) {
    claimed_attempt what;
    what.task = {std::make_shared<task_spec>(), std::make_shared<std::string>(json::serialize(arguments))};
    remote_attempt attempt{std::move(what)};
    return agent.call(tool, attempt);
  }

  void expect_tasks_for(const mcp_server_settings& x) {
    std::string problem;
    auto agent = mcp::tool_server::connect(
      "node", x, [] { return false; }, problem);
    ASSERT_TRUE(agent) << problem;
    auto tools = agent->list_tools([] { return false; }, problem);
    ASSERT_TRUE(tools) << problem;
    EXPECT_THAT(*tools, Contains("wait_for_task"));
    auto task = json::parse(use(*agent, "submit_task", {{"name", "n"}, {"task_type", "noop"}})).as_object();
    auto ended = use(*agent, "wait_for_task", {{"id", task.at("id")}, {"seconds", 30}});
    EXPECT_EQ(text_at(json::parse(ended).as_object(), "status"), "completed");
    EXPECT_THROW(use(*agent, "submit_task", {{"task_type", "noop"}}), attempt_failed);
  }
};

} // namespace

TEST_F(AgentTest, AgentsSubmitTasksAndWaitForThem) {
  mcp_server_settings program;
  program.argv = {options_.binary, "mcp", "--url", "http://127.0.0.1:" + std::to_string(node_->http_port())};
  expect_tasks_for(program);
  mcp_server_settings web;
  web.url = "http://127.0.0.1:" + std::to_string(node_->http_port()) + "/mcp";
  expect_tasks_for(web);
}

TEST_F(AgentTest, ToolsRunTasks) {
  auto id = submitted("mcp.test.steps");
  auto task = client_->ended(id);
  EXPECT_EQ(text_at(task, "status"), "completed");
  EXPECT_EQ(task.at("result").at("steps").as_int64(), 4);
  EXPECT_THAT(client_->log_of(id), HasSubstr("it is late"));
  auto failed = client_->ended(submitted("mcp.test.fail"));
  EXPECT_EQ(text_at(failed, "status"), "failed");
  EXPECT_THAT(json::serialize(failed.at("error")), HasSubstr("there is no paper"));
}

TEST_F(AgentTest, TasksWaitForAServerThatWasNeverThere) {
  auto reply = client_->post("/tasks", R"({"name":"n","task_type":"look_later"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(text_at(json::parse(reply.body).as_object(), "status"), "queued");
}

TEST_F(AgentTest, ACancelledTaskStopsItsTool) {
  auto file = node_->directory() + "/cancelled";
  auto id = submitted("mcp.test.slow", {{"file", std::filesystem::absolute(file).string()}});
  // The task is running before the server has the call, and a call that was never sent is not cancelled.
  ASSERT_TRUE(support::eventually([&] { return std::ifstream{file + ".begun"}.good(); }));
  EXPECT_EQ(client_->post("/tasks/" + id + "/cancel").status, 200);
  EXPECT_EQ(text_at(client_->ended(id), "status"), "cancelled");
  EXPECT_TRUE(support::eventually([&] { return std::ifstream{file}.good(); }));
}

TEST_F(AgentTest, AServerThatDiesIsStartedAgain) {
  auto crashed = client_->ended(submitted("mcp.test.crash"));
  EXPECT_EQ(text_at(crashed.at("error").as_object(), "kind"), "poison");
  EXPECT_EQ(text_at(client_->ended(submitted("mcp.test.echo")), "status"), "completed");
}

TEST_F(AgentTest, ANodeCanBeItsOwnServer) {
  auto made = client_->ended(submitted("delegate", {{"name", "child"}, {"task_type", "noop"}}));
  ASSERT_EQ(text_at(made, "status"), "completed");
  EXPECT_EQ(text_at(client_->ended(text_at(made.at("result").as_object(), "id")), "status"), "completed");
}
