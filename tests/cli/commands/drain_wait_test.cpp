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
  const auto run = run_command({"cluster", "drain", "c", "--wait", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.err, "waiting for the tasks on c: 1 running\n");
}

} // namespace overwatch::cli
