#include "http/api/replication.hpp"

#include <gmock/gmock.h>

#include <cstdint>
#include <string>

namespace overwatch::http {

namespace {

/// One partition that `a` leads, with the voters `a`, `b` and `c`, which are up and have caught up.
class StopObstacleTest : public testing::Test {
protected:
  void SetUp() override {
    cluster.partitions.emplace_back().leader = "a";
    for (const auto* name : {"a", "b", "c"})
      add(name, true);
  }

  void add(const std::string& name, bool is_voter) {
    auto& server = cluster.nodes.emplace_back();
    server.node = name;
    server.up = true;
    const uint64_t id = cluster.nodes.size();
    cluster.partitions.front().members.push_back({name, id, is_voter, 0, {}});
    lag.members.push_back({0, "a", id});
  }

  std::string obstacle(const std::string& node) const { return stop_obstacle(cluster, lag, node); }

  cluster_status cluster;
  lag_reply lag;
};

} // namespace

TEST_F(StopObstacleTest, OneOfThreeMayStopUnlessAnotherIsDown) {
  EXPECT_EQ(obstacle("a"), "");
  cluster.nodes.at(1).up = false;
  EXPECT_EQ(obstacle("c"), "partition 0 would lose its quorum, with 1 of 3 voters left: b is down");
  EXPECT_EQ(obstacle("b"), "");
}

TEST_F(StopObstacleTest, LearnersAndVotersThatMayLagDoNotCount) {
  add("d", false);
  lag.members.at(1).is_behind = true;
  EXPECT_THAT(obstacle("c"), testing::EndsWith("1 of 3 voters left: b is behind"));
  lag.members.clear();
  EXPECT_THAT(obstacle("c"), testing::EndsWith("b is not known to have caught up"));
}

TEST_F(StopObstacleTest, HalfOfTheVotersAreNoMajority) {
  add("d", true);
  cluster.nodes.at(3).up = false;
  EXPECT_THAT(obstacle("c"), testing::HasSubstr("2 of 4 voters"));
}

TEST_F(StopObstacleTest, EveryPartitionCounts) {
  auto& second = cluster.partitions.emplace_back();
  second.members.push_back({"c", 3, true, 0, {}});
  second.leader = "c";
  EXPECT_THAT(obstacle("c"), testing::HasSubstr("only voter"));
  EXPECT_EQ(obstacle("b"), "");
}

} // namespace overwatch::http
