#include "runtime/node_condition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

namespace {

cluster_status cluster_of(size_t nodes, const std::string& leader) {
  cluster_status x;
  x.nodes.resize(nodes);
  x.partitions.resize(1);
  x.partitions[0].leader = leader;
  return x;
}

} // namespace

TEST(NodeConditionTest, IsReadyWhenItServes) {
  node_status status;
  status.ready = true;
  const auto found = judge_readiness(status, {}, 0ms, "http://127.0.0.1:8765");
  EXPECT_TRUE(found.ready);
  EXPECT_EQ(found.status, "serving http://127.0.0.1:8765");
}

TEST(NodeConditionTest, ANodeAloneIsWaitedForWhileItReadsItsTasks) {
  EXPECT_FALSE(judge_readiness({}, cluster_of(1, ""), 1h, "").ready);
}

TEST(NodeConditionTest, NobodyWaitsForOtherNodesForLong) {
  node_status status;
  status.problem = "partition 0 has no leader";
  EXPECT_FALSE(judge_readiness(status, cluster_of(3, ""), 1s, "").ready);
  const auto found = judge_readiness(status, cluster_of(3, ""), 5s, "");
  EXPECT_TRUE(found.ready);
  EXPECT_EQ(found.status, "listening; waiting for other nodes: partition 0 has no leader");
  auto founding = cluster_of(1, "");
  founding.waiting_for = "n2 and n3";
  EXPECT_EQ(judge_readiness(status, founding, 5s, "").status, "listening; waiting for other nodes: n2 and n3");
}

TEST(NodeConditionTest, AFullDiskIsNothingToWaitFor) {
  node_status status;
  status.disk = disk_state::full;
  status.problem = "the disk is nearly full";
  EXPECT_TRUE(judge_readiness(status, {}, 0ms, "").ready);
}

} // namespace overwatch
