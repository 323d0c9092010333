#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

class RolloutCommandsTest : public testing::Test {
protected:
  command_run run(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"--url", node.url()});
    return run_command(arguments);
  }

  const std::string running = R"({"id":"r","status":"running","nodes":[{"node":"a","status":"queued"}]})";
  const std::string failed = R"({"id":"r","tag":"run:r","name":"upgrade","status":"failed","nodes":[
    {"node":"a","status":"failed","exit_code":3,"seconds":2,"last_line":"no space","task":"t"},
    {"node":"b","status":"skipped"}]})";
  stub_node node;
};

} // namespace

TEST_F(RolloutCommandsTest, RunCreatesOneRolloutAndFollowsItThroughAnElection) {
  const stub_node::answer election{503, R"({"error":{"message":"no leader"}})"};
  for (const auto& x : {election, {200, running}})
    node.on("POST /rollouts", x);
  for (const auto& x : {election, {200, failed}})
    node.on("GET /rollouts/r", x);
  const auto result = run({"run", "--label", "role=web", "--parallel", "2", "upgrade"});
  EXPECT_EQ(result.code, 1);
  EXPECT_EQ(result.out, "NODE  STATUS   EXIT    TIME  LAST LINE\n"
                        "a     failed      3  2.00 s  no space\n"
                        "b     skipped\n"
                        "2 nodes: 1 failed, 1 skipped\n");
  EXPECT_THAT(result.err, HasSubstr("overwatch rollouts resume r"));
  const auto requests = node.requests();
  EXPECT_EQ(requests.at(0).body, requests.at(1).body) << "the same id";
  const auto body = boost::json::parse(requests.at(0).body).as_object();
  EXPECT_EQ(body.at("parallel"), 2);
  EXPECT_FALSE(body.contains("max_failures"));
}

TEST_F(RolloutCommandsTest, RunSendsThePayloadWithTheCommandAndDetaches) {
  node.on("POST /rollouts", {200, running});
  EXPECT_EQ(run({"run", "--node", "a", "--payload", R"({"to":2})", "--detach", "upgrade"}).out, "r\n");
  EXPECT_EQ(boost::json::parse(node.requests().at(0).body).at("task").at("payload"),
            boost::json::parse(R"({"to":2,"command":"upgrade"})"));
}

TEST_F(RolloutCommandsTest, RunDoesNotRetryWhenAServerIsTooOld) {
  node.on("POST /rollouts", {503, R"({"error":{"message":"this needs a newer Overwatch on all nodes: upgrade b"}})"});
  const auto result = run({"run", "--all", "upgrade"});
  EXPECT_EQ(result.code, 4);
  EXPECT_THAT(result.err, HasSubstr("upgrade b"));
  EXPECT_EQ(node.requests().size(), 1U);
}

} // namespace overwatch::cli
