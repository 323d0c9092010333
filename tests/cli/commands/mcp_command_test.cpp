#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/process/reserved_port.hpp"

#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::AllOf;
using testing::HasSubstr;

namespace {

command_run run_agent(const std::string& url, const std::string& input) {
  run_options options;
  options.input = input;
  return run_command({"mcp", "--url", url}, options);
}

const std::string list = R"({"jsonrpc":"2.0","id":1,"method":"tools/list"})";

} // namespace

TEST(McpCommandTest, MessagesArePassedOnLineByLine) {
  stub_node node;
  node.on("POST /mcp", {200, R"({"jsonrpc":"2.0","id":1,"result":{}})"});
  const auto run =
    run_agent(node.url(), "\n" + list + "\n{\"jsonrpc\":\"2.0\",\"method\":\"notifications/initialized\"}\n");
  EXPECT_EQ(run.code, 0);
  EXPECT_EQ(run.out, "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{}}\n");
  EXPECT_EQ(node.requests().size(), 1u) << "nobody waits for an answer to a notification";
  EXPECT_EQ(node.last("POST /mcp").body, list);
}

TEST(McpCommandTest, EachMessageOfAStreamIsALine) {
  stub_node node;
  node.on("POST /mcp", {200, "data: {\"a\":1}\n\n: it goes on\n\nevent: message\ndata: {\"b\":2}\n\n",
                        "Content-Type: text/event-stream\r\n"});
  EXPECT_EQ(run_agent(node.url(), list).out, "{\"a\":1}\n{\"b\":2}\n");
}

TEST(McpCommandTest, AnAgentThatIsGoneIsNotOutlived) {
  stub_node node;
  stub_node::answer never;
  never.silent = true;
  node.on("POST /mcp", never);
  const auto run = run_agent(
    node.url(), R"({"jsonrpc":"2.0","id":5,"method":"tools/call","params":{"name":"wait_for_task","arguments":{}}})");
  EXPECT_THAT(run.out, AllOf(HasSubstr(R"("id":5,"error")"), HasSubstr("standard input closed")));
}

TEST(McpCommandTest, FailuresAreAnswers) {
  const support::reserved_port unused;
  const auto away = run_agent("http://127.0.0.1:" + unused.text(), list + "\n");
  EXPECT_EQ(away.code, 0);
  EXPECT_THAT(away.out, AllOf(HasSubstr(R"("id":1,"error")"), HasSubstr("overwatch start")));
  stub_node node;
  node.on("POST /mcp",
          {401, R"({"error":{"code":"unauthorized","message":"a key is needed","errors":[]},"detail":"x"})"});
  EXPECT_THAT(run_agent(node.url(), list).out, HasSubstr("a key is needed"));
  stub_node strict;
  strict.on("POST /mcp", {400, R"({"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"no JSON"}})"});
  EXPECT_EQ(run_agent(strict.url(), "{").out,
            "{\"jsonrpc\":\"2.0\",\"id\":null,\"error\":{\"code\":-32700,\"message\":\"no JSON\"}}\n");
}

TEST(McpCommandTest, ALargeEventArrivesWholeWhereverItIsCut) {
  stub_node node;
  const auto message = R"({"id":1,"result":")" + std::string(5'000'000, '{') + "\"}";
  node.on("POST /mcp", {200, "data: " + message + "\n\n", "Content-Type: text/event-stream\r\n"});
  EXPECT_TRUE(run_agent(node.url(), list).out == message + '\n');
}

TEST(McpCommandTest, AResponseThatEndsEarlyBecomesAnError) {
  for (const auto* body : {"", R"({"jsonrpc":"2.0","id":1,"res)", ": it goes on\n\ndata: {\"jsonrpc\""}) {
    stub_node node;
    node.on("POST /mcp", {200, body});
    EXPECT_THAT(run_agent(node.url(), list).out, testing::StartsWith(R"({"jsonrpc":"2.0","id":1,"error")")) << body;
  }
}

} // namespace overwatch::cli
