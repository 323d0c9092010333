#include "tests/monitoring/monitors/looking.hpp"

using namespace overwatch;
using namespace overwatch::test;
using testing::HasSubstr;

namespace {

/// What a node of three says of itself and the others.
struct made_up_node {
  made_up_node() {
    status.node = cluster.node = "n1";
    status.instance = "first";
    status.ready = true;
    status.started_at = now() - std::chrono::hours{1};
    status.disk_free_bytes = uint64_t{5} << 30;
    for (const auto* name : {"n1", "n2", "n3"}) {
      cluster.nodes.emplace_back();
      cluster.nodes.back().node = name;
      cluster.nodes.back().up = true;
    }
    cluster.partitions.resize(2);
    cluster.partitions[1].partition = 1;
  }

  probe_services services() {
    probe_services result;
    result.status = [this]() -> caf::expected<node_status> {
      return answers ? caf::expected<node_status>{status} : make_error(ec::timed_out, "no answer in time");
    };
    result.cluster = [this]() -> caf::expected<cluster_status> { return cluster; };
    return result;
  }

  node_status status;
  cluster_status cluster;
  bool answers = true;
};

} // namespace

TEST(NodeProbeTest, NodesTellOfThemselves) {
  made_up_node node;
  node.cluster.partitions[1].committed = 50;
  node.cluster.partitions[1].applied = 20;
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  auto found = only(probe->look(usual_limit));
  EXPECT_EQ(found.resource_id, "n1");
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "up"), 1);
  EXPECT_EQ(number(found, "lag_entries"), 30);
  EXPECT_EQ(number(found, "data_free_mb"), 5120);
  EXPECT_EQ(number(found, "leaderless_s"), 0);

  node.status.ready = false;
  node.status.problem = "the disk is full";
  node.cluster.partitions[1].leaderless_since = now() - std::chrono::seconds{40};
  found = only(probe->look(usual_limit));
  EXPECT_EQ(found.problem, "the disk is full");
  EXPECT_NEAR(number(found, "leaderless_s"), 40, 5);
  node.status.started_at = now();
  EXPECT_EQ(only(probe->look(usual_limit)).problem, "") << "it is only starting";
}

TEST(NodeProbeTest, ChecksThatFoundNoThreadCountOnce) {
  made_up_node node;
  uint64_t missed = 3;
  auto services = node.services();
  services.missed_checks = [&missed] { return missed; };
  auto probe = make(definition_of(monitor_kind::node, ""), services);
  missed += 40;
  EXPECT_EQ(number(only(probe->look(usual_limit)), "missed_checks"), 40);
  EXPECT_EQ(number(only(probe->look(usual_limit)), "missed_checks"), 0);
}

TEST(NodeProbeTest, ReceivingTheStateIsAProblemOnlyWithoutProgress) {
  made_up_node node;
  node.status.ready = false;
  node.cluster.partitions[0].leaderless_since = now() - std::chrono::minutes{5};
  node.cluster.partitions[1].received_at = now();
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  const auto found = only(probe->look(usual_limit));
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "leaderless_s"), 0);
  node.cluster.partitions[1].received_at = now() - std::chrono::minutes{1};
  EXPECT_EQ(only(probe->look(usual_limit)).problem, "n1 is not ready");
}

TEST(NodeProbeTest, AKnownProblemIsReportedWhileTheStatusHangs) {
  made_up_node node;
  node.answers = false;
  node.cluster.nodes[0].problem = "does not catch up";
  auto found = only(make(definition_of(monitor_kind::node, ""), node.services())->look(usual_limit));
  EXPECT_EQ(found.resource_id, "n1");
  EXPECT_EQ(found.problem, "n1 does not catch up");
  EXPECT_FALSE(found.unreachable);
}

TEST(NodeProbeTest, LostNodesAreSaidByOneAlone) {
  made_up_node node;
  node.cluster.nodes[2].up = false;
  node.cluster.nodes[2].problem = "connection refused";
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  EXPECT_EQ(probe->look(usual_limit).size(), 1u);
  node.cluster.partitions[1].leads = true;
  EXPECT_EQ(probe->look(usual_limit).size(), 1u) << "any other partition does not count";
  node.cluster.partitions[0].leads = true;
  auto found = probe->look(usual_limit);
  const auto* lost = find_resource(found, "n3");
  ASSERT_NE(lost, nullptr);
  EXPECT_EQ(number(*lost, "up"), 0);
  EXPECT_THAT(lost->problem, HasSubstr("n3 is unreachable: connection refused"));
  node.cluster.nodes[2].is_expected_away = true;
  node.cluster.nodes[2].since = now();
  EXPECT_EQ(probe->look(usual_limit).size(), 1u) << "it is being restarted";
  node.cluster.nodes[2].since = now() - std::chrono::minutes{2};
  EXPECT_EQ(probe->look(usual_limit).size(), 2u) << "it has not returned";
}

TEST(NodeProbeTest, WrongIsTheClockThatDiffersFromMost) {
  made_up_node node;
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  node.cluster.nodes[1].clock_offset = std::chrono::seconds{-3};
  EXPECT_EQ(number(only(probe->look(usual_limit)), "clock_offset_ms"), 0) << "that of n2";
  node.cluster.nodes[2].clock_offset = std::chrono::seconds{-3};
  EXPECT_EQ(number(only(probe->look(usual_limit)), "clock_offset_ms"), 3000) << "the one here";
  node.cluster.nodes[1].round_trip = node.cluster.nodes[2].round_trip = std::chrono::seconds{6};
  EXPECT_EQ(number(only(probe->look(usual_limit)), "clock_offset_ms"), 0) << "a delay in one direction explains it";
}

TEST(NodeProbeTest, RestartsAreThoseSinceTheLastLook) {
  made_up_node node;
  node.status.restarts = 2;
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  EXPECT_EQ(number(only(probe->look(usual_limit)), "restarts"), 0);
  node.status.restarts = 3;
  EXPECT_EQ(number(only(probe->look(usual_limit)), "restarts"), 1);
  EXPECT_EQ(number(only(probe->look(usual_limit)), "restarts"), 0);
}

TEST(NodeProbeTest, SilenceIsNoData) {
  made_up_node node;
  auto probe = make(definition_of(monitor_kind::node, ""), node.services());
  node.answers = false;
  EXPECT_TRUE(probe->look(usual_limit).empty()) << "its name is not known yet";
  node.answers = true;
  probe->look(usual_limit);
  node.answers = false;
  auto found = only(probe->look(usual_limit));
  EXPECT_TRUE(found.unreachable);
  EXPECT_THAT(found.problem, HasSubstr("no answer in time"));
}
