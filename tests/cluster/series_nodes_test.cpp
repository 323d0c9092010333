// Metric history on real nodes: a graceful stop, a restore, and the loss of the node that recorded it.

#include "tests/support/process/eventually.hpp"
#include "tests/support/process/node_group.hpp"
#include "tests/support/process/program_run.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gtest/gtest.h>

#include <memory>

namespace overwatch {

namespace {

class SeriesNodesTest : public ::testing::Test {
protected:
  void start(support::group_options options) {
    options.node.more_config = "backup {\n  roots = [\"" + place_.path() + "\"]\n}\n";
    nodes_ = std::make_unique<support::node_group>(options);
    nodes_->start();
    ASSERT_TRUE(support::eventually([&] { return nodes_->is_whole(); }));
  }

  /// Pushes values from earlier 5-minute slots, which are replicated without waiting for the current one to end.
  void push(const std::string& node, int count) {
    boost::json::array values;
    for (int i = 0; i < count; ++i)
      values.push_back({{"resource_id", "orders"},
                        {"name", "waiting"},
                        {"value", i},
                        {"time", "-" + std::to_string(10 * (i + 1)) + "m"}});
    auto answer = nodes_->ask(node, "/monitors/values", boost::json::serialize(values), "POST");
    ASSERT_TRUE(answer);
    ASSERT_LT(answer->status, 300) << answer->body;
  }

  /// The response for a metric of the pushed resource; empty unless its status is 200.
  boost::json::object series(const std::string& node, const std::string& step) {
    auto answer = nodes_->ask(node, "/metrics/series?resource=custom/orders&name=waiting&from=-1d&step=" + step);
    return answer && answer->status == 200 ? boost::json::parse(answer->body).as_object() : boost::json::object{};
  }

  static int64_t count_in(const boost::json::object& series) {
    int64_t result = 0;
    if (const auto* points = series.if_contains("points"))
      for (const auto& x : points->as_array())
        result += x.at("count").as_int64();
    return result;
  }

  /// Restores a new backup of `node` into a directory, and returns it.
  std::string restored_copy(const std::string& node) {
    auto backups = place_.path() + "/backups";
    auto restored = place_.path() + "/restored";
    support::node_api api{nodes_->process(node).http_port()};
    auto task = api.submit(R"({"name":"backup","task_type":"data_backup","payload":{"source":"node","destination":")" +
                           backups + "\"}}");
    EXPECT_EQ(api.wait(task, 60).status, "completed");
    auto done =
      support::run_program({support::built_node_binary(), "restore", "--from", backups, "--data-dir", restored});
    EXPECT_EQ(done.exit_status, 0) << done.output;
    return restored;
  }

  void TearDown() override {
    if (HasFailure() && nodes_)
      nodes_->print_logs();
  }

  support::scratch_directory place_;
  std::unique_ptr<support::node_group> nodes_;
};

} // namespace

TEST_F(SeriesNodesTest, RawPointsSurviveAGracefulStopAndARestore) {
  support::group_options options;
  options.names = {"a"};
  start(options);
  push("a", 5);
  nodes_->process("a").stop();
  nodes_->start();
  ASSERT_TRUE(support::eventually([&] { return nodes_->serves("a"); }));
  EXPECT_EQ(count_in(series("a", "10s")), 5);

  options.data_dirs["a"] = restored_copy("a");
  nodes_.reset();
  start(options);
  auto restored = series("a", "10s");
  ASSERT_EQ(count_in(restored), 5);
  EXPECT_EQ(restored["step"].to_number<int>(), 10);
  EXPECT_FALSE(restored["partial"].as_bool());
}

TEST_F(SeriesNodesTest, CoarsePointsSurviveTheLossOfTheirNode) {
  support::group_options options;
  options.names = {"a", "b", "c"};
  start(options);
  std::string lost; // the leader, which records pushed values
  ASSERT_TRUE(support::eventually([&] { return !(lost = nodes_->current_leader()).empty(); }));
  const std::string other = lost == "a" ? "b" : "a";
  push(other, 20);

  // The API does not show what is replicated while the node is up, so the test kills it after new log entries. It
  // waits for one more in each round, because a restart writes entries of its own.
  auto applied = [&] { return nodes_->group(other)["applied_index"].to_number<uint64_t>(); };
  uint64_t entries = 0;
  ASSERT_TRUE(support::eventually(
    [&] {
      if (!nodes_->process(lost).running())
        nodes_->start({lost});
      EXPECT_TRUE(support::eventually([&] { return nodes_->is_whole() && count_in(series(other, "5m")) == 20; }));
      const auto awaited = applied() + ++entries;
      support::eventually([&] { return applied() >= awaited; }, std::chrono::seconds{15});
      EXPECT_EQ(count_in(series(other, "5m")), 20) << "replicas are not counted twice";
      nodes_->process(lost).kill();
      EXPECT_TRUE(support::eventually([&] { return nodes_->state(lost, other) == "down"; }));
      // A replica returns applied points only after its next flush, up to 200 ms later.
      return support::eventually([&] { return count_in(series(other, "5m")) == 20; }, std::chrono::seconds{1});
    },
    std::chrono::seconds{120}));
  auto partial = series(other, "1h");
  EXPECT_EQ(count_in(partial), 20);
  EXPECT_TRUE(partial["partial"].as_bool());
  EXPECT_EQ(partial["unreachable_nodes"], boost::json::array{lost});
  EXPECT_EQ(nodes_->ask(other, "/metrics/series?resource=custom/orders&name=unknown")->status, 503);

  nodes_->lose_disk(lost);
  ASSERT_TRUE(support::eventually([&] { return nodes_->is_whole() && !series(lost, "5m").empty(); }));
  EXPECT_EQ(count_in(series(lost, "5m")), 20);
  EXPECT_TRUE(support::eventually([&] { return series(other, "1h")["partial"] == false; }));
}

} // namespace overwatch
