#include "http/mcp/tools.hpp"
#include "http/routes.hpp"
#include "http/auth/sessions.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::ElementsAre;
using testing::HasSubstr;
namespace json = boost::json;

namespace {

const std::string missing_id = "01935000-0000-7000-8000-00000000002a";

class McpTest : public server_fixture {
protected:
  http_reply post(const std::string& body, const std::string& headers = {}) {
    return fetch(server->port(), "POST", "/mcp", body, headers);
  }

  json::value ask(const std::string& method, const std::string& parameters = "{}") {
    auto reply = post(R"({"jsonrpc":"2.0","id":7,"method":")" + method + R"(","params":)" + parameters + "}");
    EXPECT_EQ(reply.status, 200) << reply.body;
    EXPECT_EQ(reply.body.find('\n'), std::string::npos) << "a message is a line";
    auto message = json_of(reply);
    EXPECT_EQ(message.at("id").as_int64(), 7);
    return message;
  }

  /// A message as clients write it that do not greet.
  static std::string lone_message(const std::string& method, const std::string& tool = {},
                                  const std::string& parameters = {}, const std::string& version = "2026-07-28") {
    return R"({"jsonrpc":"2.0","id":7,"method":")" + method + R"(","params":{"_meta":{)" +
           R"("io.modelcontextprotocol/protocolVersion":")" + version +
           R"(","io.modelcontextprotocol/clientCapabilities":{}})" + (tool.empty() ? "" : R"(,"name":")" + tool + '"') +
           (parameters.empty() ? "" : "," + parameters) + "}}";
  }

  /// What is answered to such a message.
  json::value alone(const std::string& method, const std::string& tool = {}, const std::string& parameters = {}) {
    auto headers = "MCP-Protocol-Version: 2026-07-28\r\nMcp-Method: " + method + "\r\n" +
                   (tool.empty() ? "" : "Mcp-Name: " + tool + "\r\n");
    auto reply = post(lone_message(method, tool, parameters), headers);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json_of(reply).at("result");
  }

  struct tool_answer {
    bool failed = false;
    std::string text;
  };

  static tool_answer answer_in(const json::value& message) {
    const auto& result = message.at("result");
    return {result.at("isError").as_bool(), result.at("content").at(0).at("text").as_string().c_str()};
  }

  tool_answer use(const std::string& tool, const std::string& arguments = "{}") {
    return answer_in(ask("tools/call", R"({"name":")" + tool + R"(","arguments":)" + arguments + "}"));
  }

  std::string submitted() {
    auto answer = use("submit_task", R"({"name":"n"})");
    EXPECT_FALSE(answer.failed) << answer.text;
    return json::parse(answer.text).at("id").as_string().c_str();
  }

  void change(const std::string& id, const std::function<void(task_state&)>& how) {
    std::lock_guard lock{node->mutex};
    how(node->tasks.at(*parse_task_id(id)).state);
  }
};

std::vector<std::string> tool_names_in(const json::value& message) {
  std::vector<std::string> out;
  for (const auto& tool : message.at("result").at("tools").as_array())
    out.emplace_back(tool.at("name").as_string().c_str());
  return out;
}

} // namespace

TEST_F(McpTest, GreetsInTheVersionOfTheClient) {
  start();
  for (auto [asked, answered] : {std::pair{"2025-11-25", "2025-11-25"},
                                 {"2025-03-26", "2025-03-26"},
                                 {"2024-11-05", "2024-11-05"},
                                 {"2031-01-01", "2025-11-25"}}) {
    auto result = ask("initialize", R"({"protocolVersion":")" + std::string{asked} + "\"}").at("result");
    EXPECT_EQ(result.at("protocolVersion").as_string(), answered);
    EXPECT_TRUE(result.at("capabilities").as_object().contains("tools"));
    EXPECT_EQ(result.at("serverInfo").at("name").as_string(), "overwatch");
    EXPECT_EQ(result.at("serverInfo").at("version").as_string(), "1.2.3");
  }
  EXPECT_TRUE(ask("ping").at("result").as_object().empty());
  auto notified = post(R"({"jsonrpc":"2.0","method":"notifications/initialized"})");
  EXPECT_EQ(notified.status, 202);
  EXPECT_EQ(notified.body, "");
  EXPECT_EQ(fetch(server->port(), "GET", "/mcp").status, 405) << "there is no stream of the server's own";
}

TEST_F(McpTest, AVersionThatIsNotSpokenIsRefused) {
  start();
  const std::string ping = R"({"jsonrpc":"2.0","id":1,"method":"ping"})";
  auto refused = post(ping, "MCP-Protocol-Version: 2031-01-01\r\n");
  EXPECT_EQ(refused.status, 400);
  const auto error = json_of(refused);
  EXPECT_EQ(error.at("id").as_int64(), 1);
  EXPECT_EQ(error.at_pointer("/error/code").as_int64(), -32022);
  EXPECT_EQ(error.at_pointer("/error/data/requested").as_string(), "2031-01-01");
  EXPECT_EQ(error.at_pointer("/error/data/supported/1").as_string(), "2025-11-25");
  auto notified =
    post(R"({"jsonrpc":"2.0","method":"notifications/initialized"})", "MCP-Protocol-Version: 2031-01-01\r\n");
  EXPECT_EQ(notified.status, 400);
  EXPECT_FALSE(json_of(notified).as_object().contains("id")) << "the schema allows no null";
  EXPECT_EQ(post(ping, "MCP-Protocol-Version: 2025-06-18\r\n").status, 200);
  auto greeting = R"({"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2031-01-01"}})";
  EXPECT_EQ(post(greeting, "MCP-Protocol-Version: 2031-01-01\r\n").status, 200);
}

TEST_F(McpTest, MessagesThatSayWhatTheySpeakNeedNoGreeting) {
  start();
  auto found = alone("server/discover");
  EXPECT_EQ(found.at("resultType").as_string(), "complete");
  EXPECT_EQ(found.at("supportedVersions").at(0).as_string(), "2026-07-28");
  EXPECT_TRUE(found.at("capabilities").as_object().contains("tools"));
  EXPECT_EQ(found.at("_meta").at("io.modelcontextprotocol/serverInfo").at("version").as_string(), "1.2.3");
  auto tools = alone("tools/list");
  EXPECT_EQ(tools.at("tools").as_array().size(), http::mcp_tools().size());
  EXPECT_GT(tools.at("ttlMs").as_int64(), 0);
  EXPECT_EQ(tools.at("cacheScope").as_string(), "private") << "it depends on the key";
  auto made = alone("tools/call", "submit_task", R"("arguments":{"name":"n"})");
  EXPECT_FALSE(made.at("isError").as_bool());
  auto id = std::string{json::parse(made.at("content").at(0).at("text").as_string()).at("id").as_string()};
  auto waited = alone("tools/call", "wait_for_task", R"("arguments":{"seconds":0,"id":")" + id + "\"}");
  EXPECT_EQ(waited.at("resultType").as_string(), "complete");
  EXPECT_FALSE(waited.at("isError").as_bool());
}

TEST_F(McpTest, AMessageMustSayWhatItsHeadersSay) {
  start();
  auto refusal = [this](const std::string& headers, const std::string& version, const std::string& method,
                        const std::string& path = "/mcp") {
    auto reply = fetch(server->port(), "POST", path, lone_message(method, {}, {}, version), headers);
    return std::pair{reply.status, json_of(reply).at("error").at("code").as_int64()};
  };
  const std::string version = "MCP-Protocol-Version: 2026-07-28\r\n";
  const std::string list = "Mcp-Method: tools/list\r\n";
  using refused = std::pair<int, int64_t>;
  EXPECT_EQ(refusal(version, "2026-07-28", "tools/list"), (refused{400, -32020}));
  EXPECT_EQ(refusal(list, "2026-07-28", "tools/list"), (refused{400, -32020}));
  EXPECT_EQ(refusal(version + "Mcp-Method: ping\r\n", "2026-07-28", "tools/list"), (refused{400, -32020}));
  EXPECT_EQ(refusal(version + list, "2031-01-01", "tools/list"), (refused{400, -32020}));
  EXPECT_EQ(refusal("MCP-Protocol-Version: 2031-01-01\r\n" + list, "2031-01-01", "tools/list"), (refused{400, -32022}));
  EXPECT_EQ(refusal(version + "Mcp-Method: prompts/list\r\n", "2026-07-28", "prompts/list"), (refused{404, -32601}));
  EXPECT_EQ(refusal({}, "2026-07-28", "prompts/list", "/api/overwatch/mcp"), (refused{404, -32601}))
    << "what agents write to a program has no headers";
  auto silent = post(R"({"jsonrpc":"2.0","id":1,"method":"tools/list"})", version + list);
  EXPECT_EQ(silent.status, 400);
  EXPECT_THAT(silent.body, HasSubstr("-32602"));
  auto encoded = lone_message("tools/call", "list_gates", R"("arguments":{})");
  EXPECT_EQ(post(encoded, version + "Mcp-Method: tools/call\r\nMcp-Name: =?base64?bGlzdF9nYXRlcw==?=\r\n").status, 200);
  EXPECT_EQ(post(encoded, version + "Mcp-Method: tools/call\r\nMcp-Name: set_gate\r\n").status, 400);
}

TEST_F(McpTest, EveryToolHasARouteAndASchema) {
  start();
  auto listed = ask("tools/list").at("result").at("tools").as_array();
  EXPECT_EQ(listed.size(), http::mcp_tools().size());
  for (const auto& tool : listed) {
    const auto& schema = tool.at("inputSchema").as_object();
    EXPECT_EQ(schema.at("type").as_string(), "object");
    if (const auto* required = schema.if_contains("required"))
      for (const auto& name : required->as_array())
        EXPECT_TRUE(schema.at("properties").as_object().contains(name.as_string())) << tool;
    EXPECT_FALSE(tool.at("description").as_string().empty());
    for (const auto& property : schema.at("properties").as_object())
      if (json::serialize(property.value().at("type")).find("array") != std::string::npos) {
        EXPECT_TRUE(property.value().as_object().contains("items")) << property.key();
      }
    EXPECT_NE(tool.at("annotations").at("destructiveHint"), tool.at("annotations").at("readOnlyHint")) << tool;
  }
  for (const auto& tool : http::mcp_tools()) {
    const auto& routes = http::all_routes();
    EXPECT_TRUE(std::any_of(routes.begin(), routes.end(),
                            [&](const http::route& x) { return x.method == tool.method && x.pattern == tool.path; }))
      << tool.name;
  }
}

TEST_F(McpTest, ToolsDoWhatTheirRoutesDo) {
  start();
  auto id = submitted();
  auto about = R"({"id":")" + id + "\"}";
  EXPECT_EQ(json::parse(use("show_task", about).text).at("id").as_string(), id);
  EXPECT_EQ(json::parse(use("why_task", about).text).at("sentence").as_string(), "all slots are taken");
  EXPECT_EQ(json::parse(use("read_task_log", about).text).at("entries").as_array().size(), 1u);
  auto page = json::parse(use("list_tasks", R"({"status":["queued","pending"],"limit":5})").text);
  EXPECT_EQ(page.at("tasks").as_array().size(), 1u);
  EXPECT_TRUE(page.at("next").is_null());
  EXPECT_FALSE(use("set_gate", R"({"name":"a b/c","open":false,"reason":"r"})").failed);
  EXPECT_THAT(use("list_gates").text, HasSubstr("a b/c"));
  EXPECT_FALSE(use("list_task_types").failed);
  EXPECT_FALSE(use("cancel_task", R"({"id":")" + id + R"(","reason":"enough"})").failed);
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->lists.back().limit, 5u);
  EXPECT_EQ(node->lists.back().filter.statuses.size(), 2u);
  EXPECT_EQ(node->cancels.back().reason, "enough");
}

TEST_F(McpTest, ErrorsSayWhatToDo) {
  start();
  auto wrong = use("submit_task", R"({"name":"n","priority":"urgent","zz":1})");
  EXPECT_TRUE(wrong.failed);
  EXPECT_THAT(wrong.text, HasSubstr("/priority"));
  EXPECT_THAT(wrong.text, HasSubstr("background"));
  EXPECT_THAT(wrong.text, HasSubstr("/zz"));
  EXPECT_THAT(use("submit_task", R"({"name":"n","task_type":"nobody_knows"})").text, HasSubstr("/task_type"));
  EXPECT_THAT(use("show_task").text, HasSubstr("/id"));
  EXPECT_THAT(use("show_task", R"({"id":")" + missing_id + "\"}").text, HasSubstr("no task"));
  EXPECT_THAT(use("list_tasks", R"({"state":"queued"})").text, HasSubstr("state"));
  EXPECT_THAT(use("wait_for_task", R"({"id":"x","minutes":1})").text, HasSubstr("/minutes"));
  auto unknown = ask("tools/call", R"({"name":"make_tea"})").at("error");
  EXPECT_EQ(unknown.at("code").as_int64(), -32602);
  EXPECT_THAT(unknown.at("message").as_string().c_str(), HasSubstr("submit_task"));
  EXPECT_EQ(ask("prompts/list").at("error").at("code").as_int64(), -32601);
  EXPECT_EQ(post("{").status, 400);
  EXPECT_THAT(post("{").body, HasSubstr("-32700"));
  EXPECT_THAT(post("7").body, HasSubstr("-32600"));
  EXPECT_THAT(post(R"({"id":[],"method":"ping"})").body, HasSubstr("-32600"));
}

TEST_F(McpTest, WhatTheSchemaWantsIsNeeded) {
  start();
  EXPECT_FALSE(use("set_gate", R"({"name":"g","open":false})").failed);
  auto refused = use("set_gate", R"({"name":"g","reason":"r"})");
  EXPECT_TRUE(refused.failed) << "whether it shall open is not said";
  EXPECT_THAT(refused.text, HasSubstr("/open"));
  EXPECT_THAT(use("show_task", R"({"id":null})").text, HasSubstr("/id"));
  EXPECT_FALSE(use("list_tasks", R"({"status":null,"limit":null})").failed) << "null is as good as nothing";
  EXPECT_FALSE(use("submit_task", R"({"name":"n","tags":null,"payload":null})").failed);
}

TEST_F(McpTest, SeveralMessagesAtOnceAreAnsweredTogether) {
  start();
  auto id = submitted();
  auto reply = post(R"([{"jsonrpc":"2.0","id":1,"method":"ping"},{"jsonrpc":"2.0","method":"notifications/initialized"},
    {"jsonrpc":"2.0","id":"b","method":"tools/call","params":{"name":"wait_for_task","arguments":{"id":")" +
                    id + R"(","seconds":60}}}])");
  auto answers = json_of(reply).as_array();
  ASSERT_EQ(answers.size(), 2u);
  EXPECT_EQ(answers[1].at("id").as_string(), "b");
  EXPECT_THAT(answer_in(answers[1]).text, HasSubstr(id));
  EXPECT_EQ(post("[]").status, 400);
}

TEST_F(McpTest, WaitsForTheEndOfATask) {
  start();
  auto id = submitted();
  auto early = ask("tools/call", R"({"name":"wait_for_task","arguments":{"id":")" + id + R"(","seconds":0.01}})");
  EXPECT_THAT(early.at("result").at("content").at(1).at("text").as_string().c_str(), HasSubstr("call wait_for_task"));
  change(id, [](task_state& x) { x.status = task_status::completed; });
  auto answer = use("wait_for_task", R"({"id":")" + id + "\"}");
  EXPECT_FALSE(answer.failed);
  EXPECT_EQ(json::parse(answer.text).at("status").as_string(), "completed");
  EXPECT_TRUE(use("wait_for_task", R"({"id":")" + missing_id + "\"}").failed);
}

TEST_F(McpTest, AWaitWithATokenTellsOfProgress) {
  start();
  auto id = submitted();
  change(id, [](task_state& x) {
    x.percent = 40;
    x.message = "half";
  });
  auto question = R"({"jsonrpc":"2.0","id":7,"method":"tools/call","params":{"_meta":{"progressToken":"t"},
    "name":"wait_for_task","arguments":{"id":")" +
                  id + R"(","seconds":0.05}}})";
  raw_client client{server->port()};
  client.send("POST /mcp HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(question.size()) + "\r\n\r\n" +
              question);
  auto reply = client.read_until(R"("id":7,"result")");
  EXPECT_THAT(reply, HasSubstr("text/event-stream"));
  auto told = reply.find(R"("params":{"progressToken":"t","progress":40.0,"total":100.0,"message":"half"})");
  auto answered = reply.find(R"("id":7,"result")");
  EXPECT_NE(told, std::string::npos) << reply;
  EXPECT_NE(answered, std::string::npos) << reply;
  EXPECT_LT(told, answered);
  EXPECT_EQ(reply.find("\"progress\":40", told + 60), std::string::npos) << "it is told when it grows";
}

TEST_F(McpTest, AToolThatDoesNotWaitRefusesTo) {
  start();
  auto refused = answer_in(json_of(
    post(R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"show_task","arguments":{"wait":5,"id":")" +
         create() + R"("}}})")));
  EXPECT_TRUE(refused.failed);
  EXPECT_THAT(refused.text, HasSubstr("wait_for_task"));
}

TEST_F(McpTest, AgentsHaveTheRightsOfTheirKey) {
  access_key viewer;
  viewer.name = "reader";
  viewer.role = access_role::viewer;
  viewer.hash = http::hash_of_secret("secret");
  options.find_key = [viewer](std::string_view hash) {
    return hash == viewer.hash ? std::optional{viewer} : std::nullopt;
  };
  start();
  const std::string headers = "Authorization: Bearer secret\r\n";
  auto offered = tool_names_in(json_of(post(R"({"jsonrpc":"2.0","id":1,"method":"tools/list"})", headers)));
  EXPECT_THAT(offered, ElementsAre("list_tasks", "show_task", "wait_for_task", "read_task_log", "why_task",
                                   "list_gates", "list_task_types", "read_task_steps", "list_edge_nodes"));
  auto refused = answer_in(json_of(post(
    R"({"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"set_gate","arguments":{"name":"g","open":false}}})",
    headers)));
  EXPECT_TRUE(refused.failed);
  EXPECT_THAT(refused.text, HasSubstr("requires the role operator"));
  std::lock_guard lock{node->mutex};
  EXPECT_EQ(node->gates.count("g"), 0u);
}
