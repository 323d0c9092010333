#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <gmock/gmock.h>
#include <string>

namespace overwatch::cli {

namespace {

/// Drains a node whose worker is busy when it is first asked, and returns the progress that was shown.
std::string progress_of_drain(int protocol) {
  stub_node node;
  node.on("POST /cluster/nodes/c/drain", {200, "{}"});
  node.on("GET /cluster", {200, R"({"nodes":[{"name":"a","protocol":12},{"name":"b","protocol":13},
    {"name":"c","protocol":)" + std::to_string(protocol) +
                                  "}]}"});
  node.on("GET /pools", {200, R"({"pools":[{"node":"c","busy":0},{"node":"c","worker":"w","busy":2},
    {"node":"a","worker":"v","busy":5}]})"});
  node.on("GET /pools", {200, R"({"pools":[{"node":"c","busy":0},{"node":"a","worker":"v","busy":5}]})"});
  const auto run = run_command({"cluster", "drain", "c", "--wait", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  return run.err;
}

} // namespace

TEST(DrainWaitTest, WaitsForWorkersOnlyIfTheNodeWouldInterruptThem) {
  EXPECT_EQ(progress_of_drain(12), "waiting for the tasks on c: 2 running\n");
  EXPECT_EQ(progress_of_drain(13), "");
}

} // namespace overwatch::cli
