#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <gmock/gmock.h>
#include <string>

namespace overwatch::cli {

TEST(DrainWaitTest, WaitsForTheTasksOfTheNodeButNotForThoseOfItsWorkers) {
  stub_node node;
  node.on("POST /cluster/nodes/c/drain", {200, "{}"});
  node.on("GET /pools", {200, R"({"pools":[{"node":"c","busy":1},{"node":"c","worker":"w","busy":2},
    {"node":"a","busy":5}]})"});
  node.on("GET /pools", {200, R"({"pools":[{"node":"c","busy":0},{"node":"c","worker":"w","busy":2}]})"});
  node.on("GET /cluster", {200, R"({"nodes":[{"name":"c","stop_obstacle":null}]})"});
  const auto run = run_command({"cluster", "drain", "c", "--wait", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.err, "waiting for the tasks on c: 1 running\n");
  EXPECT_THAT(run.out, testing::EndsWith("it is safe to stop c\n"));
}

TEST(DrainWaitTest, WarnsIfStoppingTheNodeEndsAQuorum) {
  stub_node node;
  node.on("POST /cluster/nodes/c/drain", {200, "{}"});
  node.on("GET /cluster", {200, R"({"nodes":[{"name":"c","stop_obstacle":"b is down"}]})"});
  const auto run = run_command({"cluster", "drain", "c", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.err, "it is not safe to stop c: b is down\n");
  EXPECT_THAT(run.out, testing::Not(testing::HasSubstr("safe")));
}

} // namespace overwatch::cli
