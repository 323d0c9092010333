// The output of commands on real nodes, as users read it; and live values that a running command shows.

#include "tests/support/process/eventually.hpp"
#include "tests/support/process/node_group.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <memory>

namespace overwatch {

namespace {

class TaskOutputTest : public ::testing::Test {
protected:
  void start(const std::vector<std::string>& names, const std::string& script, uint32_t max_concurrent_tasks = 10) {
    support::group_options options;
    options.names = names;
    options.node.commands["job"] = {"/bin/sh", "-c", script};
    options.node.max_concurrent_tasks = max_concurrent_tasks;
    options.node.environment = {"OVERWATCH_TASKS_OUTPUT_LIMIT_MB=1"};
    nodes_ = std::make_unique<support::node_group>(options);
    nodes_->start();
    ASSERT_TRUE(support::eventually([&] { return nodes_->is_whole(); }));
  }

  /// The body of a successful response; empty otherwise.
  std::string ask(const std::string& node, const std::string& path, const std::string& body = {},
                  const std::string& method = "GET") {
    auto answer = nodes_->ask(node, path, body, method);
    return answer && answer->status < 300 ? answer->body : "";
  }

  std::string submit(const std::string& node) {
    auto task = R"({"name": "job", "payload": {"command": "job"}, "placement": {"node": ")" + node + R"("}})";
    return support::text_at(boost::json::parse(ask(node, "/tasks", task, "POST")).as_object(), "id");
  }

  std::string run(const std::string& node) {
    auto id = submit(node);
    EXPECT_THAT(ask(node, "/tasks/" + id + "?wait=30"), ::testing::HasSubstr(R"("status":"completed")"));
    return id;
  }

  std::string url_of(const std::string& node) {
    return "http://127.0.0.1:" + std::to_string(nodes_->process(node).http_port());
  }

  /// Empty if it fails.
  std::string download(const std::string& node, const std::string& id) {
    auto url = url_of(node) + "/api/overwatch/tasks/" + id + "/logs/download";
    return support::run_program({"/usr/bin/curl", "--silent", "--fail", "--noproxy", "*", url}).output;
  }

  std::string logs(const std::string& node, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {support::built_node_binary(), "--url", url_of(node), "logs"});
    return support::run_program(arguments).output;
  }

  static std::string numbers(int first, int last) {
    std::string text;
    for (auto i = first; i <= last; ++i)
      text += std::to_string(i) + '\n';
    return text;
  }

  static bool has(const std::string& text, const std::string& part) { return text.contains(part); }

  void TearDown() override {
    if (HasFailure() && nodes_)
      nodes_->print_logs();
  }

  std::unique_ptr<support::node_group> nodes_;
};

} // namespace

TEST_F(TaskOutputTest, WholeOutputSurvivesTheLossOfItsNode) {
  start({"a", "b", "c"}, "seq 1 30000; head -c 10000 /dev/zero | tr '\\0' x; echo");
  auto id = run("c");
  nodes_->process("c").kill();
  auto expected = numbers(1, 30'000) + std::string(10'000, 'x') + '\n';
  ASSERT_TRUE(support::eventually([&] { return has(ask("a", "/tasks/" + id + "/logs"), R"("complete":true)"); }));
  EXPECT_TRUE(has(download("b", id), expected));
  EXPECT_TRUE(has(logs("a", {id, "--raw"}), expected));
  EXPECT_EQ(logs("a", {id, "--raw", "--search", "12345"}), "12345\n");
  auto newest = boost::json::parse(ask("a", "/tasks/" + id + "/logs")).as_object();
  EXPECT_EQ(newest.at("entries").as_array().size(), 100U) << "as released";
  EXPECT_TRUE(has(support::text_at(newest.at("entries").as_array().back().as_object(), "message"), "exit status 0"));
}

TEST_F(TaskOutputTest, OutputBeyondTheLimitKeepsBothEndsAndSaysWhatWasDropped) {
  start({"a"}, "seq 1 500000");
  auto id = run("a");
  nodes_->process("a").kill();
  nodes_->start();
  std::string text;
  ASSERT_TRUE(support::eventually([&] { return !(text = download("a", id)).empty(); }));
  EXPECT_TRUE(has(text, numbers(1, 80'000)));
  EXPECT_TRUE(has(text, numbers(450'000, 500'000)));
  EXPECT_TRUE(has(text, "were dropped here: the attempt's output exceeds tasks.output-limit-mb"));
  EXPECT_LT(text.size(), 1'200'000U);
}

TEST_F(TaskOutputTest, OutputAndProgressOfARunningCommandAreVisible) {
  start({"a"}, "seq 1 5000; echo ::progress 40 working; sleep 600");
  auto id = submit("a");
  EXPECT_TRUE(support::eventually([&] { return has(download("a", id), numbers(1, 5'000)); }));
  EXPECT_TRUE(support::eventually([&] { return has(ask("a", "/tasks?status=running"), R"("percent":40)"); }));
}

TEST_F(TaskOutputTest, LiveConcurrencyLimitReachesCommands) {
  start({"a"}, "echo begun; sleep 600", 1);
  ASSERT_NE(ask("a", "/config", R"({"max_concurrent_tasks": 3})", "PUT"), "");
  for (const auto& id : {submit("a"), submit("a"), submit("a")})
    EXPECT_TRUE(support::eventually([&] { return has(ask("a", "/tasks/" + id + "/logs"), "begun"); }));
}

} // namespace overwatch
