// `examples/plain_actor`, built against the installed package and run on a live node.

#include "tests/cluster/node_fixture.hpp"

#include "messages/client/client.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

namespace overwatch {

namespace {

using PlainActorTest = node_fixture;

TEST_F(PlainActorTest, TheExampleGetsItsResultAfterALongSilence) {
  constexpr std::chrono::seconds limit{600};
  options_.caf = true;
  start();
  const auto prefix = node_->directory() + "/installed";
  const auto build = node_->directory() + "/plain_actor";
  const std::string cache = COMPILER_LAUNCHER;
  const auto launcher = cache.empty() ? cache : "env;CCACHE_BASEDIR=" + node_->directory() + ";" + cache;
  for (const auto& argv : std::vector<std::vector<std::string>>{
         {CMAKE_PROGRAM, "--install", BUILD_DIRECTORY, "--component", "development", "--prefix", prefix},
         {CMAKE_PROGRAM, "-S", std::string{SOURCE_DIRECTORY} + "/examples/plain_actor", "-B", build,
          "-DCMAKE_PREFIX_PATH=" + prefix, "-DCMAKE_CXX_COMPILER_LAUNCHER=" + launcher},
         {CMAKE_PROGRAM, "--build", build}}) {
    const auto end = support::run_program(argv, limit);
    ASSERT_EQ(end.exit_status, 0) << end.output;
  }

  const auto port = std::to_string(node_->caf_port());
  client worker{client_options{{"127.0.0.1:" + port}, "worker", std::chrono::seconds{30}, {}, {}, {}}};
  worker.serve("slow", 1, [](remote_attempt& x) {
    x.wait_for(std::chrono::seconds{3}); // longer than the connection timeout
    return std::string{R"({"n":7})"};
  });
  const auto completed = support::run_program({build + "/plain_actor", "127.0.0.1", port, "slow"}, limit);
  EXPECT_EQ(completed.exit_status, 0);
  EXPECT_THAT(completed.output, ::testing::HasSubstr(R"(completed {"n":7})"));

  const auto rejected = support::run_program({build + "/plain_actor", "127.0.0.1", port, "unheard_of"}, limit);
  EXPECT_EQ(rejected.exit_status, 1);
  EXPECT_THAT(rejected.output, ::testing::HasSubstr(R"("unheard_of" is not a known task type)"));
}

} // namespace

} // namespace overwatch
