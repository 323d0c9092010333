#include "tests/cli/command_run.hpp"

#include <csignal>
#include <gmock/gmock.h>
#include <ostream>

namespace overwatch::cli {

using testing::HasSubstr;

namespace {

using action = health_monitor_call::action;

// What the command line made of its arguments.
health_monitor_call called_by(std::vector<std::string> arguments, int status = 0) {
  health_monitor_call seen;
  run_options options;
  options.hooks.health_monitor = [&](const health_monitor_call& call, const console&) {
    seen = call;
    if (call.wait) {
      EXPECT_FALSE(call.wait(milliseconds{0}));
      raise(SIGTERM);
      EXPECT_TRUE(call.wait(milliseconds{0}));
    }
    return status;
  };
  arguments.insert(arguments.begin(), "health-monitor");
  EXPECT_EQ(run_command(arguments, options).code, status) << testing::PrintToString(arguments);
  return seen;
}

} // namespace

TEST(HealthMonitorCommandTest, TakesTheCommandLineOfTheDaemon) {
  const auto usual = called_by({"start"});
  EXPECT_EQ(usual.what, action::start);
  EXPECT_EQ(usual.database, "health_monitor.db");
  EXPECT_EQ(usual.interval, std::chrono::seconds{30});
  EXPECT_EQ(usual.cooldown, std::chrono::seconds{300});
  EXPECT_EQ(usual.log_level, "INFO");
  const auto all = called_by({"--db-path", "my.db", "start", "--agents", "a1", "a2", "--workspaces", "w1", "w2",
                              "--interval", "60", "--alert-cooldown", "600", "--log-level", "DEBUG"});
  EXPECT_EQ(all.database, "my.db");
  EXPECT_EQ(all.agents, (std::vector<std::string>{"a1", "a2"}));
  EXPECT_EQ(all.workspaces, (std::vector<std::string>{"w1", "w2"}));
  EXPECT_EQ(all.interval, std::chrono::seconds{60});
  EXPECT_EQ(all.cooldown, std::chrono::seconds{600});
  EXPECT_EQ(all.log_level, "DEBUG");
  EXPECT_EQ(called_by({"status"}, 1).what, action::status);
  EXPECT_EQ(called_by({"list"}).what, action::list);
  const auto added = called_by({"add", "agent", "test_agent"});
  EXPECT_EQ(added.what, action::add);
  EXPECT_EQ(added.type + " " + added.id, "agent test_agent");
  EXPECT_EQ(called_by({"remove", "workspace", "w"}).what, action::remove);
}

TEST(HealthMonitorCommandTest, HasTheExitCodesOfTheDaemon) {
  const auto alone = run_command({"health-monitor"});
  EXPECT_EQ(alone.code, 1);
  EXPECT_THAT(alone.out, HasSubstr("--db-path"));
  for (const auto& wrong : std::vector<std::vector<std::string>>{
         {"begin"}, {"add"}, {"add", "service", "x"}, {"start", "--interval", "x"}, {"start", "--log-level", "LOUD"}}) {
    auto arguments = wrong;
    arguments.insert(arguments.begin(), "health-monitor");
    EXPECT_EQ(run_command(arguments).code, 2) << testing::PrintToString(wrong);
  }
}

} // namespace overwatch::cli
