// `examples/plain_actor`, built against the installed package and run on a live node.

#include "tests/cluster/node_fixture.hpp"

#include "messages/client/client.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/node_group.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <sstream>

namespace overwatch {

namespace {

constexpr std::chrono::seconds example_limit{600};

// Builds one program in `directory`, and returns its path.
std::string build_plain_example(const std::string& directory, const std::string& program) {
  const auto prefix = directory + "/installed";
  const auto build = directory + "/plain_actor";
  const std::string cache = COMPILER_LAUNCHER;
  const auto launcher = cache.empty() ? cache : "env;CCACHE_BASEDIR=" + directory + ";" + cache;
  for (const auto& argv : std::vector<std::vector<std::string>>{
         {CMAKE_PROGRAM, "--install", BUILD_DIRECTORY, "--component", "development", "--prefix", prefix},
         {CMAKE_PROGRAM, "-S", std::string{SOURCE_DIRECTORY} + "/examples/plain_actor", "-B", build,
          "-DCMAKE_PREFIX_PATH=" + prefix, "-DCMAKE_CXX_COMPILER_LAUNCHER=" + launcher},
         {CMAKE_PROGRAM, "--build", build, "--target", program}})
    if (const auto end = support::run_program(argv, example_limit); end.exit_status != 0)
      throw std::runtime_error{end.output};
  return build + '/' + program;
}

// The names of the tasks whose creation `follow_events` has printed.
std::vector<std::string> printed_creations(const std::string& output) {
  constexpr std::string_view kind = " task_created order ";
  std::vector<std::string> result;
  std::istringstream lines{output};
  for (std::string line; std::getline(lines, line);)
    if (const auto at = line.find(kind); at != std::string::npos)
      result.push_back(line.substr(at + kind.size()));
  return result;
}

using PlainActorTest = node_fixture;

TEST_F(PlainActorTest, TheActorContinuesAtAnotherNodeWithoutAGap) {
  support::group_options options;
  options.names = {"a", "b", "c"};
  support::node_group nodes{options};
  const auto directory = nodes.process("a").directory();
  const auto program = build_plain_example(directory, "follow_events");
  nodes.start();
  ASSERT_TRUE(support::eventually([&] { return nodes.is_whole(); }));
  const support::background_program follower{{program, nodes.address("c"), nodes.address("b")}, directory + "/events"};
  ASSERT_TRUE(support::eventually([&] { return follower.output().contains(" start\n"); })) << follower.output();

  nodes.process("c").kill(); // before the actor has received any event
  const std::vector<std::string> names{"1", "2", "3"};
  for (const auto& name : names) {
    const auto task =
      R"({"task_type":"noop","unique_key":")" + name + R"(","unique_for":3600,"name":"order )" + name + "\"}";
    ASSERT_TRUE(support::eventually([&] {
      const auto reply = nodes.ask("a", "/tasks", task, "POST");
      return reply && reply->status == 200;
    }));
  }
  EXPECT_TRUE(support::eventually([&] { return follower.output().contains("task_completed order 3"); }));
  EXPECT_EQ(printed_creations(follower.output()), names) << follower.output();
}

TEST_F(PlainActorTest, TheExampleGetsItsResultAfterALongSilence) {
  options_.caf = true;
  start();
  const auto program = build_plain_example(node_->directory(), "plain_actor");
  const auto port = std::to_string(node_->caf_port());
  client worker{client_options{{"127.0.0.1:" + port}, "worker", std::chrono::seconds{30}, {}, {}, {}}};
  worker.serve("slow", 1, [](remote_attempt& x) {
    x.wait_for(std::chrono::seconds{3}); // longer than the connection timeout
    return std::string{R"({"n":7})"};
  });
  const auto completed = support::run_program({program, "127.0.0.1", port, "slow"}, example_limit);
  EXPECT_EQ(completed.exit_status, 0);
  EXPECT_THAT(completed.output, ::testing::HasSubstr(R"(completed {"n":7})"));

  const auto rejected = support::run_program({program, "127.0.0.1", port, "unheard_of"}, example_limit);
  EXPECT_EQ(rejected.exit_status, 1);
  EXPECT_THAT(rejected.output, ::testing::HasSubstr(R"("unheard_of" is not a known task type)"));
}

} // namespace

} // namespace overwatch
