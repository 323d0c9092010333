// MCP servers whose responses are unusual or faulty.

#include "runtime/tasks/mcp/envelope.hpp"
#include "runtime/tasks/mcp/tool_server.hpp"
#include "tests/cluster/node_fixture.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <filesystem>
#include <fstream>

namespace overwatch {

namespace {

class faulty_server_fixture : public testing::Test {
protected:
  void connect(bool over_http) {
    std::signal(SIGPIPE, SIG_IGN);
    mcp_server_settings settings;
    settings.argv = {"/usr/bin/env", "python3", FAULTY_SERVER};
    if (over_http) {
      settings.argv.emplace_back("--http");
      program = std::make_unique<support::background_program>(settings.argv, directory.path() + "/output");
      ASSERT_TRUE(support::eventually([this] { return program->output().contains('\n'); }));
      settings.url = "http://127.0.0.1:" + std::to_string(std::stoi(program->output())) + "/mcp";
      settings.token = "t0ken-of-the-server";
    }
    std::string problem;
    server = mcp::tool_server::connect(
      "faulty", settings, [] { return false; }, problem);
    ASSERT_TRUE(server) << problem;
  }

  /// The result, or how the attempt ended: `failed: `, `retryable: ` or `lost: ` and the message.
  std::string outcome_of(const boost::json::object& arguments) const {
    claimed_attempt what;
    what.task = {std::make_shared<task_spec>(), std::make_shared<std::string>(boost::json::serialize(arguments))};
    remote_attempt running{std::move(what)};
    try {
      return server->call("work", running);
    } catch (const attempt_lost& error) {
      return std::string{"lost: "} + error.what();
    } catch (const attempt_failed& error) {
      return std::string{error.retryable() ? "retryable: " : "failed: "} + error.what();
    }
  }

  static constexpr std::string_view done = "\"done\"";
  const std::string unreadable = "failed: the server's response cannot be read: ";
  support::scratch_directory directory;
  std::unique_ptr<support::background_program> program;
  std::unique_ptr<mcp::tool_server> server;
};

class FaultyServerTest : public faulty_server_fixture, public testing::WithParamInterface<bool> {
protected:
  void SetUp() override { connect(GetParam()); }
};

class FaultyHttpServerTest : public faulty_server_fixture {
protected:
  void SetUp() override { connect(true); }
};

class FaultyProgramTest : public faulty_server_fixture {
protected:
  void SetUp() override { connect(false); }
};

class FaultyServerNodeTest : public node_fixture {};

} // namespace

INSTANTIATE_TEST_SUITE_P(Links, FaultyServerTest, testing::Bool(),
                         [](const auto& x) { return x.param ? "Web" : "Program"; });

TEST_P(FaultyServerTest, AnUnreadableResponseFailsTheCallWithTheReason) {
  const std::map<std::string, std::string> reasons{{"surrogate", "not JSON"}, {"nan", "not JSON"},
                                                   {"cut", "not JSON"},       {"deep", "nested deeper"},
                                                   {"large", "16 MiB"},       {"empty", "neither"}};
  for (const auto& [kind, reason] : reasons)
    EXPECT_THAT(outcome_of({{"kind", kind}}),
                testing::AllOf(testing::StartsWith(unreadable), testing::HasSubstr(reason)))
      << kind;
  EXPECT_EQ(outcome_of({{"kind", "usual"}}), done);
}

TEST_P(FaultyServerTest, BatchesAndStringIdsAreUnderstood) {
  EXPECT_EQ(outcome_of({{"kind", "batch"}}), done);
  EXPECT_EQ(outcome_of({{"kind", "string id"}}), done);
}

TEST_P(FaultyServerTest, APingIsAnsweredDuringTheCall) { EXPECT_EQ(outcome_of({{"kind", "ping"}}), done); }

TEST_F(FaultyProgramTest, AResponseMayContinueALineOfOtherOutput) { EXPECT_EQ(outcome_of({{"kind", "prefix"}}), done); }

TEST_F(FaultyHttpServerTest, PollingOutlastsAnErrorAndABrokenEvent) { EXPECT_EQ(outcome_of({{"kind", "poll"}}), done); }

TEST_F(FaultyHttpServerTest, AnUnreadableBodyFailsTheCall) {
  for (const auto* kind : {"nan", "cut", "large"})
    EXPECT_THAT(outcome_of({{"kind", kind}, {"plain", true}}), testing::StartsWith(unreadable)) << kind;
  EXPECT_THAT(outcome_of({{"kind", "page"}, {"status", 200}}), testing::StartsWith(unreadable));
}

TEST_F(FaultyHttpServerTest, OnlyATemporaryStatusLosesTheCallAndNoErrorShowsTheToken) {
  const auto hides_token = testing::HasSubstr("Rejected: Bearer ***<");
  EXPECT_THAT(outcome_of({{"kind", "page"}, {"status", 500}}),
              testing::AllOf(testing::StartsWith("retryable: "), hides_token));
  EXPECT_THAT(outcome_of({{"kind", "page"}, {"status", 503}}),
              testing::AllOf(testing::StartsWith("lost: "), hides_token));
}

TEST_F(FaultyServerNodeTest, AFailedListingLeavesARunningCallAlone) {
  options_.more_config = "mcp { s { argv = [\"python3\", \"" FAULTY_SERVER "\"], tools = { work = \"work\" } } }\n";
  start();
  const auto submit = [this](const boost::json::object& payload) {
    return client_->submit({{"name", "n"}, {"task_type", "work"}, {"payload", payload}});
  };
  const auto server_pid = [&] { return client_->ended(submit({{"kind", "pid"}})).at("result"); };
  const auto first = server_pid();
  const auto file = std::filesystem::absolute(node_->directory() + "/go").string();
  const auto held = submit({{"kind", "hold"}, {"file", file}});
  ASSERT_TRUE(support::eventually([&] { return server_pid() != first; })) << "new calls get a new link";
  std::ofstream{file} << "go";
  const auto task = client_->ended(held);
  EXPECT_EQ(text_at(task, "status"), "completed");
  EXPECT_EQ(task.at("attempt"), 1);
}

TEST(EnvelopeTest, FindsOnlyTopLevelMembersHoweverTheTextIsCut) {
  const std::string_view text = R"({"result": {"id": 1, "method": ["}\\", "\"id\":2,"]}, "id" : "a b", "x": "id"})";
  for (const size_t piece : {1, 5, 1000}) {
    mcp::envelope found;
    for (size_t at = 0; at < text.size(); at += piece)
      found.feed(text.substr(at, piece));
    EXPECT_EQ(found.id(), "\"a b\"") << piece;
    EXPECT_TRUE(found.is_response()) << piece;
  }
}

} // namespace overwatch
