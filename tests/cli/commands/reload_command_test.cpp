#include "runtime/cli/commands/node/daemon.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/client/reload_note.hpp"
#include "tests/cli/command_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <csignal>
#include <fstream>
#include <gmock/gmock.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace overwatch::cli {

namespace {

using testing::HasSubstr;

/// What a node does as far as `config reload` sees it: says this each time that it gets the signal.
class ReloadTest : public testing::Test {
protected:
  ~ReloadTest() override {
    if (node_)
      kill(node_->pid(), SIGKILL);
  }

  void play_node(reload_note found) {
    std::string problem;
    node_ = start_in_background(
      directory_.path() + "/log",
      [&]() -> int {
        prctl(PR_SET_NAME, "overwatch");
        sigset_t signals;
        sigemptyset(&signals);
        sigaddset(&signals, SIGHUP);
        sigprocmask(SIG_BLOCK, &signals, nullptr);
        found.pid = getpid();
        leave_reload_note(directory_.path(), {getpid()});
        std::ofstream{pid_file_of(directory_.path())} << getpid() << '\n';
        for (int number = 0;; ++found.times) {
          sigwait(&signals, &number);
          leave_reload_note(directory_.path(), found);
        }
      },
      problem);
    ASSERT_TRUE(node_) << problem;
    while (!read_pid_file(pid_file_of(directory_.path())))
      ASSERT_FALSE(node_->ended_within(milliseconds{10}));
  }

  command_run reload(const std::vector<std::string>& more = {}) const {
    std::vector<std::string> arguments{"config", "reload", "--data-dir", directory_.path()};
    arguments.insert(arguments.begin(), more.begin(), more.end());
    return run_command(arguments);
  }

  support::scratch_directory directory_;
  std::unique_ptr<background_process> node_;
};

} // namespace

TEST_F(ReloadTest, ShowsWhatChangedAndWhatNeedsARestart) {
  play_node({0, 1, {}, {"`x` is odd"}, {"log.level", "commands.greet"}, {"http.port"}});
  const auto run = reload();
  EXPECT_EQ(run.code, 0);
  EXPECT_EQ(run.out, "changed        log.level\nchanged        commands.greet\nneeds restart  http.port\n");
  EXPECT_EQ(run.err, "warning: `x` is odd\n");
  EXPECT_EQ(reload({"--json"}).out,
            R"({"ok":true,"problems":[],"warnings":["`x` is odd"],"changed":["log.level","commands.greet"],)"
            R"("need_restart":["http.port"]})"
            "\n");
}

TEST_F(ReloadTest, ErrorsAreShownAndTheCodeIsTwo) {
  play_node({0, 1, {"node.conf:3:1: `x` is wrong"}, {}, {}, {}});
  const auto run = reload();
  EXPECT_EQ(run.code, 2);
  EXPECT_EQ(run.out, "");
  EXPECT_EQ(run.err, "error: node.conf:3:1: `x` is wrong\n"
                     "nothing was changed: the node keeps its current settings\n");
}

TEST_F(ReloadTest, WhoWouldEndOfTheSignalDoesNotGetIt) {
  play_node({0, 1, {}, {}, {}, {}});
  leave_reload_note(directory_.path(), {1}); // of a node before
  const auto run = reload();
  EXPECT_EQ(run.code, 1);
  EXPECT_THAT(run.err, HasSubstr("restart it"));
  EXPECT_FALSE(node_->ended_within(milliseconds{0}));
}

TEST_F(ReloadTest, WithoutANodeThereIsNobodyToAsk) { EXPECT_EQ(reload().code, 3); }

TEST(ReloadNoteTest, WhatIsNoNoteIsNone) {
  support::scratch_directory directory;
  EXPECT_FALSE(find_reload_note(directory.path()));
  std::ofstream{directory.path() + "/node.reload"} << "[1]";
  EXPECT_FALSE(find_reload_note(directory.path()));
}

} // namespace overwatch::cli
