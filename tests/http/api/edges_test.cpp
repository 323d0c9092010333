#include "http/auth/sessions.hpp"
#include "messages/edge.hpp"
#include "tests/http/server_fixture.hpp"

using namespace overwatch;
using testing::HasSubstr;

namespace {

class EdgesTest : public server_fixture {
protected:
  void SetUp() override {
    add("bus", false, std::chrono::minutes{9}).dropped = 7;
    add("van", false, std::chrono::minutes{11}).terms.labels = {{"vehicle.transit", "yes"}};
    add("web", true, std::chrono::hours{1}).clock_offset = milliseconds{-250};
    start();
  }

  edge_record& add(const std::string& name, bool online, std::chrono::minutes ago) {
    auto& x = node->edges[name];
    x.node = name;
    x.online = online;
    x.since = now() - ago;
    return x;
  }

  task_record only_task() {
    const std::lock_guard lock{node->mutex};
    EXPECT_EQ(node->tasks.size(), 1U);
    return node->tasks.empty() ? task_record{} : node->tasks.begin()->second;
  }
};

} // namespace

TEST_F(EdgesTest, AreOverdueOnlyBeyondTheirAllowance) {
  const auto edges = json_of(call("GET", "/edges")).at("edges").as_array();
  ASSERT_EQ(edges.size(), 3U);
  EXPECT_EQ(edges[0].at("status"), "offline");
  EXPECT_EQ(edges[1].at("status"), "overdue");
  EXPECT_EQ(edges[2].at("status"), "online");
  EXPECT_THAT(call("GET", "/edges/web").body, HasSubstr(R"("clock_offset_ms":-250)"));
  EXPECT_EQ(call("GET", "/edges/nobody").status, 404);
}

TEST_F(EdgesTest, AChangeKeepsWhatItOmits) {
  const auto van = json_of(call("PATCH", "/edges/van", R"({"offline":"72h"})"));
  EXPECT_EQ(van.at("offline"), 259'200);
  EXPECT_EQ(van.at("status"), "offline");
  EXPECT_EQ(van.at("labels").at("vehicle.transit"), "yes");
  EXPECT_EQ(error_field(call("PATCH", "/edges/van", R"({"offline":0})")), "/offline");
}

TEST_F(EdgesTest, OnlyTheHashOfATokenReachesTheCluster) {
  const auto reply = call("POST", "/edges/tokens", R"({"uses":3,"expires_in":"2h","addresses":["hub:1","[::1]:2"]})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  const auto token = parse_join_token(reply.body);
  ASSERT_TRUE(token);
  EXPECT_THAT(token->addresses, testing::ElementsAre("hub:1", "[::1]:2"));
  const std::lock_guard lock{node->mutex};
  ASSERT_EQ(node->join_tokens.size(), 1U);
  EXPECT_EQ(node->join_tokens[0].hash, http::hash_of_secret(token->secret));
  EXPECT_EQ(node->join_tokens[0].uses, 3U);
  EXPECT_EQ(node->join_tokens[0].lifetime, std::chrono::hours{2});
}

TEST_F(EdgesTest, AnInvalidTokenRequestNamesItsField) {
  for (const auto& [body, field] : std::map<std::string, std::string>{{R"({"addresses":["hub"]})", "/addresses/0"},
                                                                      {R"({"addresses":["a/b:1"]})", "/addresses/0"},
                                                                      {R"({"node":"a b"})", "/node"},
                                                                      {R"({"node":"van","uses":2})", "/uses"}})
    EXPECT_EQ(error_field(call("POST", "/edges/tokens", body)), field) << body;
}

TEST_F(EdgesTest, AreRemovedByEitherRoute) {
  EXPECT_EQ(call("DELETE", "/edges/bus").status, 200);
  EXPECT_EQ(json_of(call("DELETE", "/cluster/nodes/van")).at("node"), "a");
  EXPECT_EQ(call("DELETE", "/cluster/nodes/van").status, 404);
  EXPECT_EQ(json_of(call("GET", "/edges")).at("edges").as_array().size(), 1U);
}

TEST_F(EdgesTest, AreInTheMetricsWhileTheLeaderKnowsThem) {
  const auto text = call("GET", "/metrics").body;
  EXPECT_THAT(text, HasSubstr("overwatch_edge_nodes{status=\"overdue\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_edge_node_up{node=\"web\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("overwatch_edge_dropped_entries_total{node=\"bus\"} 7\n"));
  for (const auto leaderless : {true, false}) {
    {
      const std::lock_guard lock{node->mutex};
      node->leaderless = leaderless;
      node->edges_error = leaderless ? failure{} : failure{ec::unavailable, "", "the leader is too old"};
    }
    const auto reply = call("GET", "/metrics");
    EXPECT_EQ(reply.status, 200);
    EXPECT_THAT(reply.body, testing::Not(HasSubstr("overwatch_edge_")));
  }
  EXPECT_EQ(call("DELETE", "/cluster/nodes/nobody").status, 404) << "as before, under an older leader";
}

TEST_F(EdgesTest, AVehicleIsFoundByTheLabelOfAnOfflineNode) {
  EXPECT_EQ(json_of(call("GET", "/vehicles")).at("vehicles").at(0).at("node"), "van");
  ASSERT_EQ(call("POST", "/vehicles/transit/diagnose").status, 200);
  EXPECT_EQ(only_task().spec.placement.labels.count("vehicle.transit"), 1U);
}

TEST_F(EdgesTest, TheNameOfANodeStandsForItsOnlyVehicle) {
  EXPECT_EQ(json_of(call("GET", "/vehicles/bus")).at("named_by_node"), true);
  EXPECT_EQ(call("POST", "/vehicles/bus/clear").status, 409);
  ASSERT_EQ(call("POST", "/vehicles/bus/diagnose").status, 200);
  const auto task = only_task();
  EXPECT_EQ(task.spec.placement.node, "bus");
  EXPECT_TRUE(task.spec.placement.labels.empty());
  EXPECT_EQ(task.payload, R"({"action":"diagnose"})");
}

TEST_F(EdgesTest, AScheduleRunsOnEachNode) {
  const auto reply =
    call("PUT", "/schedules/s", R"({"interval":5,"each_node":true,"task":{"name":"n","payload":{"command":"far"}}})");
  EXPECT_EQ(json_of(reply).at("each_node"), true);
  EXPECT_THAT(reply.body, testing::Not(HasSubstr("warnings"))) << "other nodes have other commands";
  EXPECT_EQ(json_of(call("GET", "/schedules/s")).at("each_node"), true);
  EXPECT_EQ(json_of(call("PUT", "/schedules/s", R"({"interval":5,"task":{"name":"n"}})")).at("each_node"), false);
}

TEST_F(EdgesTest, AMonitorKeepsItsNodeLabelsUntilTheyAreRemoved) {
  const auto first = call("PUT", "/monitors/m", R"({"kind":"disk","node_labels":{"zone":"a=b","role":"web"}})");
  ASSERT_EQ(first.status, 200) << first.body;
  {
    const std::lock_guard lock{node->mutex};
    EXPECT_EQ(node->monitors["m"].definition.options["node-labels"], "role=web,zone=a=b");
  }
  const auto changed = json_of(call("PUT", "/monitors/m", R"({"paused":true})"));
  EXPECT_EQ(changed.at("node_labels"), boost::json::parse(R"({"role":"web","zone":"a=b"})"));
  EXPECT_TRUE(changed.at("options").as_object().empty());
  EXPECT_EQ(error_field(call("PUT", "/monitors/m", R"({"node_labels":{"a":"b,c"}})")), "/node_labels/a");
  EXPECT_TRUE(json_of(call("PUT", "/monitors/m", R"({"node_labels":null})")).at("node_labels").is_null());
}
