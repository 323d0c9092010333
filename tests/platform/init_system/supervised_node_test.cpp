#include "runtime/platform/init_system/supervised_node.hpp"

#include "tests/platform/init_system/listening_socket.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <cstdlib>

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

namespace overwatch {

namespace {

class SupervisedNodeTest : public testing::Test {
protected:
  supervision with_watchdog(std::chrono::microseconds limit) const {
    supervision x;
    x.socket = init.name();
    x.watchdog = limit;
    x.look = 1ms;
    x.extend = 20ms;
    return x;
  }

  node_looks looks() {
    return {[this] {
              return node_looks::readiness{ready.load(), "serves"};
            },
            [this](std::chrono::milliseconds) {
              ++asked;
              return answers.load();
            }};
  }

  mutable support::listening_socket init;
  std::atomic<bool> ready{false};
  std::atomic<bool> answers{true};
  std::atomic<unsigned> asked{0};
};

} // namespace

TEST_F(SupervisedNodeTest, IsReadyWhenItServes) {
  supervised_node node{with_watchdog(0us)};
  EXPECT_TRUE(init.hears("STATUS=loading data"));
  node.watch(looks());
  EXPECT_THAT(init.heard(), Not(HasSubstr("READY=1")));
  ready = true;
  EXPECT_TRUE(init.hears("READY=1\nSTATUS=serves\n"));
}

TEST_F(SupervisedNodeTest, AStartThatWorksGetsMoreTime) {
  supervised_node node{with_watchdog(0us)};
  volatile unsigned work = 0;
  EXPECT_TRUE(support::eventually([&] {
    for (unsigned i = 0; i < 10'000'000; ++i)
      work = work + i;
    return init.heard().find("EXTEND_TIMEOUT_USEC=120000\n") != std::string::npos;
  }));
}

TEST_F(SupervisedNodeTest, TheWatchdogIsFedWhileTheActorsAnswer) {
  ready = true;
  supervised_node node{with_watchdog(20ms)};
  node.watch(looks());
  EXPECT_TRUE(init.hears("WATCHDOG=1"));
  answers = false;
  const auto before = asked.load();
  EXPECT_TRUE(support::eventually([&] { return asked > before + 1; })); // the one under way may still be good
  init.forget();
  const auto silent_since = asked.load();
  EXPECT_TRUE(support::eventually([&] { return asked > silent_since + 2; }));
  EXPECT_EQ(init.heard(), "");
  answers = true;
  EXPECT_TRUE(init.hears("WATCHDOG=1"));
}

TEST_F(SupervisedNodeTest, AStopTakesAsLongAsItsTasks) {
  ready = true;
  supervised_node node{with_watchdog(20ms)};
  node.watch(looks());
  ASSERT_TRUE(init.hears("READY=1"));
  answers = false;
  node.stopping(90s);
  EXPECT_TRUE(init.hears("STOPPING=1\nEXTEND_TIMEOUT_USEC=90000000\n"));
  init.forget();
  EXPECT_TRUE(init.hears("WATCHDOG=1")) << "it has another time limit now";
}

TEST_F(SupervisedNodeTest, ReadingTheConfigurationHasABeginningAndAnEnd) {
  supervised_node node{with_watchdog(0us)};
  node.reloading();
  EXPECT_TRUE(init.hears("RELOADING=1\nMONOTONIC_USEC="));
  node.reloaded("needs a restart for\nhttp.port");
  EXPECT_TRUE(init.hears("READY=1\nSTATUS=needs a restart for http.port\n"));
}

TEST_F(SupervisedNodeTest, AFailedStartSaysWhy) {
  ::setenv("NOTIFY_SOCKET", init.name().c_str(), 1);
  report_failed_start("the port is taken");
  ::unsetenv("NOTIFY_SOCKET");
  EXPECT_EQ(init.heard(), "STATUS=failed to start: the port is taken\n--\n");
}

TEST(SupervisionTest, AWatchdogOfAnotherProcessIsNotOurs) {
  ::setenv("WATCHDOG_USEC", "60000000", 1);
  ::setenv("WATCHDOG_PID", "1", 1);
  EXPECT_EQ(supervision::from_environment().watchdog, 0us);
  ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
  EXPECT_EQ(supervision::from_environment().watchdog, 60s);
  ::unsetenv("WATCHDOG_PID");
  ::unsetenv("WATCHDOG_USEC");
  EXPECT_EQ(supervision::from_environment().watchdog, 0us);
}

} // namespace overwatch
