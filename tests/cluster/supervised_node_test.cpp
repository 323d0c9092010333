// A node as its init system sees it: ready, alive, reading its configuration again, stopping, not starting.

#include "tests/cluster/node_fixture.hpp"
#include "tests/platform/init_system/listening_socket.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace overwatch {

namespace {

using testing::HasSubstr;

class SupervisedNodeTest : public testing::Test {
protected:
  SupervisedNodeTest() {
    ::setenv("NOTIFY_SOCKET", init_.name().c_str(), 1);
    ::setenv("WATCHDOG_USEC", "1000000", 1);
    configure("");
  }
  ~SupervisedNodeTest() override {
    ::unsetenv("NOTIFY_SOCKET");
    ::unsetenv("WATCHDOG_USEC");
    if (HasFailure() && node_)
      std::cout << "the node printed:\n" << node_->output() << std::endl;
  }

  void configure(const std::string& sections) {
    std::ofstream{file_} << "tasks { generation-interval = 0s }\nnode { drain-timeout = 2s }\n" << sections << '\n';
  }

  /// Without a terminal, as an init system does it. `launcher` is a program that runs its arguments.
  void start(const std::string& launcher = "env") {
    init_.forget();
    node_ = std::make_unique<support::background_program>(
      std::vector<std::string>{"setsid", launcher, binary_, "start", "--config-file", file_, "--data-dir", data_,
                               "--http", "127.0.0.1:" + port_.text()},
      files_.path() + "/node.log");
    ASSERT_TRUE(init_.hears("READY=1\nSTATUS=serving http://127.0.0.1:" + port_.text()));
    client_ = std::make_unique<node_client>(port_.number());
  }

  support::program_end reload() { return support::run_program({binary_, "config", "reload", "--data-dir", data_}); }

  int64_t term() {
    return client_->object("/cluster").at("partitions").as_array().at(0).at("term").to_number<int64_t>();
  }

  support::listening_socket init_;
  support::scratch_directory files_;
  support::reserved_port port_;
  const std::string binary_ = support::built_node_binary();
  const std::string file_ = files_.path() + "/overwatch.conf";
  const std::string data_ = files_.path() + "/data";
  std::unique_ptr<support::background_program> node_;
  std::unique_ptr<node_client> client_;
};

} // namespace

TEST_F(SupervisedNodeTest, SaysThatItServesLivesAndStops) {
  start();
  EXPECT_TRUE(init_.hears("WATCHDOG=1"));
  EXPECT_EQ(node_->stop(), 0);
  EXPECT_THAT(init_.heard(), HasSubstr("STOPPING=1\nEXTEND_TIMEOUT_USEC="));
}

TEST_F(SupervisedNodeTest, TakesWhatIsNewInItsFileWhileTasksRun) {
  configure(R"(commands { hold { argv = ["/bin/sh", "-c", "while [ ! -e )" + files_.path() +
            R"(/go ]; do sleep 0.05; done; echo as it began"] } })");
  start();
  auto held = client_->submit(command_task("hold"));
  client_->reaches(held, "running");
  configure(R"(http { threads = 99 }
log { level = "debug" }
tasks { max-concurrent-tasks = 7, retention = 2h }
receivers { pager { kind = "command", command = "greet" } }
commands {
  hold { argv = ["/bin/echo", "another"] }
  greet { argv = ["/bin/echo", "hello"] }
})");
  auto done = reload();
  EXPECT_EQ(done.exit_status, 0) << done.output;
  for (const auto* changed : {"commands.greet", "commands.hold", "log.level", "receivers.pager",
                              "tasks.max-concurrent-tasks", "tasks.retention"})
    EXPECT_THAT(done.output, HasSubstr("changed        " + std::string{changed} + "\n"));
  EXPECT_THAT(done.output, HasSubstr("needs restart  http.threads\n"));
  EXPECT_TRUE(init_.hears("RELOADING=1"));
  EXPECT_TRUE(init_.hears("READY=1\nSTATUS=needs a restart for http.threads"));
  auto greeted = client_->submit(command_task("greet"));
  EXPECT_EQ(text_at(client_->ended(greeted), "status"), "completed");
  std::ofstream{files_.path() + "/go"} << '\n';
  auto ended = client_->ended(held);
  EXPECT_EQ(text_at(ended, "status"), "completed");
  EXPECT_EQ(ended.at("attempt").to_number<int>(), 1);
  EXPECT_THAT(client_->log_of(held), HasSubstr("as it began"));
  EXPECT_TRUE(support::eventually([&] {
    auto now = client_->object("/config");
    return now.at("max_concurrent_tasks").to_number<int>() == 7 && now.at("retention").to_number<int>() == 7200;
  }));
  EXPECT_THAT(client_->get("/receivers").body, HasSubstr("pager"));
  EXPECT_EQ(reload().output, "needs restart  http.threads\n");
}

TEST_F(SupervisedNodeTest, ReloadsWhenItWasStartedWithNohup) {
  start("nohup");
  configure(R"(commands { greet { argv = ["/bin/echo", "hello"] } })");
  const auto done = reload();
  ASSERT_EQ(done.exit_status, 0) << done.output;
  EXPECT_EQ(text_at(client_->ended(client_->submit(command_task("greet"))), "status"), "completed");
}

TEST_F(SupervisedNodeTest, AFileWithErrorsChangesNothing) {
  start();
  configure("log { level = \"loud\" }\ntasks { retention = 2h }");
  auto refused = reload();
  EXPECT_EQ(refused.exit_status, 2);
  EXPECT_THAT(refused.output, HasSubstr(file_ + ":3:"));
  EXPECT_THAT(refused.output, HasSubstr("nothing was changed"));
  EXPECT_TRUE(init_.hears("READY=1\nSTATUS=keeps its previous configuration: "));
  EXPECT_EQ(client_->object("/config").at("retention").to_number<int>(), 86'400);
}

TEST_F(SupervisedNodeTest, AStartThatFailsSaysSoAndLeavesTheDataAsTheyWere) {
  start();
  auto id = client_->submit(typed_task("noop"));
  client_->ended(id);
  const auto led = term(); // each start that gets as far as its tasks begins another one
  EXPECT_EQ(node_->stop(), 0);
  configure("commands { broken { argv = [] } }");
  auto wrong = support::run_program({binary_, "start", "--config-file", file_, "--data-dir", data_});
  EXPECT_EQ(wrong.exit_status, 2);
  EXPECT_TRUE(init_.hears("STATUS=failed to start: " + file_ + ":3:"));
  init_.forget();
  configure("");
  support::node_options options;
  options.binary = binary_;
  auto other = std::make_unique<support::node_process>(options);
  other->start();
  auto refused = support::run_program({binary_, "start", "--config-file", file_, "--data-dir", data_, "--http",
                                       "127.0.0.1:" + std::to_string(other->http_port())});
  EXPECT_EQ(refused.exit_status, 1);
  EXPECT_THAT(refused.output, HasSubstr("overwatch: "));
  EXPECT_TRUE(init_.hears("STATUS=failed to start: "));
  other.reset();
  start();
  EXPECT_EQ(term(), led + 1);
  EXPECT_EQ(text_at(client_->task(id), "status"), "completed");
}

} // namespace overwatch
