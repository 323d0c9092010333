#include "actors/health/checks/watch_plan.hpp"

#include "config/monitors/monitor_home.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

class WatchPlanTest : public ::testing::Test {
protected:
  void put(const std::string& name, monitor_kind kind, const std::string& node = {}) {
    auto x = std::make_shared<monitor_definition>();
    x->kind = kind;
    x->node = node;
    monitors.set(name, monitor_document{std::move(x), {}, {}});
  }

  watch_orders hear(const std::string& node) {
    watch_report x;
    x.node = node;
    x.orders = versions[node];
    x.all = x.orders == 0;
    auto reply = plan.hear(x, now);
    if (reply.changed)
      orders[node].clear();
    if (reply.changed || !loses_changes) {
      versions[node] = reply.version;
      for (const auto& monitor : reply.monitors)
        if (!reply.changed && monitor.definition.paused)
          orders[node].erase(monitor.name);
        else
          orders[node].insert(monitor.name);
    }
    return reply;
  }
  bool looks(const std::string& node, const std::string& monitor) { return orders[node].count(monitor) > 0; }
  std::set<std::string> who_looks(const std::string& monitor) {
    std::set<std::string> result;
    for (const auto& [node, names] : orders)
      if (names.count(monitor) > 0)
        result.insert(node);
    return result;
  }

  timestamp now{1'700'000'000s};
  monitor_book monitors;
  watch_plan plan{"n1", monitors, now};
  bool loses_changes = false;
  std::map<std::string, uint64_t> versions;
  std::map<std::string, std::set<std::string>> orders;
};

TEST_F(WatchPlanTest, ANodeWithThePreviousOrdersGetsOnlyTheChanges) {
  for (auto i = 0; i < 100; ++i)
    put(std::to_string(i), monitor_kind::service);
  hear("n1");
  put("new", monitor_kind::service);
  put("elsewhere", monitor_kind::service, "n2");
  monitors.set("7", std::nullopt);
  loses_changes = true;
  const auto changes = hear("n1");
  EXPECT_FALSE(changes.changed);
  ASSERT_EQ(changes.monitors.size(), 2U);
  EXPECT_EQ(changes.monitors[0].name, "7");
  EXPECT_TRUE(changes.monitors[0].definition.paused);
  EXPECT_EQ(changes.monitors[1].name, "new");
  EXPECT_FALSE(changes.monitors[1].definition.paused);
  const auto all = hear("n1");
  EXPECT_TRUE(all.changed);
  EXPECT_EQ(all.version, changes.version);
  EXPECT_TRUE(looks("n1", "new") && !looks("n1", "7"));
  EXPECT_TRUE(hear("n1").monitors.empty());
}

TEST_F(WatchPlanTest, ResourcesOfNodesAreLookedAtThereAndOthersOnce) {
  put("web", monitor_kind::service);
  put("far", monitor_kind::service, "n2");
  put("beat", monitor_kind::heartbeat);
  for (int round = 0; round < 2; ++round)
    for (const auto* node : {"n1", "n2", "n3"})
      hear(node);
  using nodes = std::set<std::string>;
  EXPECT_EQ(who_looks("disk"), (nodes{"n1", "n2", "n3"}));
  EXPECT_EQ(who_looks("far"), nodes{"n2"});
  EXPECT_EQ(who_looks("beat"), nodes{}) << "the health manager evaluates pushes";
  EXPECT_EQ(who_looks("web").size(), 1u);
  EXPECT_EQ(who_looks("task_queue").size(), 1u);
}

TEST_F(WatchPlanTest, OnlyItsHomeChecksAMonitor) {
  for (const std::string home : {"n1", "n2", "gone"}) {
    auto x = std::make_shared<monitor_definition>();
    x->kind = monitor_kind::file;
    set_home(x->options, {home, false});
    monitors.set("app", monitor_document{std::move(x), {}, {}});
    for (const auto* node : {"n1", "n2", "n3"})
      hear(node);
    EXPECT_EQ(who_looks("app"), home == "gone" ? std::set<std::string>{} : std::set<std::string>{home});
  }
}

TEST_F(WatchPlanTest, OrdersAreSaidOnceForEachChange) {
  EXPECT_TRUE(hear("n1").changed);
  EXPECT_FALSE(hear("n1").changed);
  put("far", monitor_kind::service, "n2");
  EXPECT_TRUE(hear("n1").monitors.empty()) << "it is none of its own";
  put("near", monitor_kind::service, "n1");
  EXPECT_EQ(hear("n1").monitors.size(), 1U);
  EXPECT_TRUE(hear("n1").monitors.empty());
  EXPECT_TRUE(looks("n1", "near"));
}

TEST_F(WatchPlanTest, MonitorsOfANodeThatIsAwayMove) {
  for (int i = 0; i < 30; ++i)
    put("m" + std::to_string(i), monitor_kind::service);
  auto talk = [&](std::set<std::string> nodes, std::chrono::seconds time) {
    for (; time > 0s; time -= 10s) {
      for (const auto& node : nodes)
        hear(node);
      now += 10s;
      plan.look(now);
    }
  };
  talk({"n1", "n2", "n3"}, 30s);
  std::set<std::string> of_n3;
  for (const auto& name : orders["n3"])
    if (name[0] == 'm')
      of_n3.insert(name);
  EXPECT_GT(of_n3.size(), 2u) << "they are spread";
  auto before = orders;
  talk({"n1", "n2"}, 10s); // its last report was 20 s ago
  EXPECT_FALSE(plan.is_away("n3"));
  EXPECT_EQ(orders, before);
  talk({"n1", "n2"}, 20s);
  EXPECT_TRUE(plan.is_away("n3"));
  for (const auto& name : of_n3)
    EXPECT_TRUE(looks("n1", name) || looks("n2", name));
  for (const auto& name : before["n1"])
    EXPECT_TRUE(looks("n1", name)) << "nothing else moves";
  talk({"n1", "n2", "n3"}, 20s);
  EXPECT_EQ(orders, before);
}

TEST_F(WatchPlanTest, NewManagerLetsNodesGoOnUntilItKnowsThem) {
  for (int i = 0; i < 10; ++i)
    put("m" + std::to_string(i), monitor_kind::service);
  for (int round = 0; round < 2; ++round)
    for (const auto* node : {"n1", "n2"})
      hear(node);
  auto before = orders;
  now += 1min;
  watch_plan next{"n2", monitors, now};
  next.expect("n1");
  next.expect("n2");
  watch_report x{"n2", versions["n2"], false, {}, {}};
  auto reply = next.hear(x, now);
  EXPECT_FALSE(reply.changed);
  EXPECT_TRUE(reply.report_all);
  EXPECT_EQ(reply.version, versions["n2"]);
  next.hear({"n1", versions["n1"], true, {}, {}}, now);
  reply = next.hear(x, now);
  ASSERT_TRUE(reply.changed);
  std::set<std::string> names;
  for (const auto& monitor : reply.monitors)
    names.insert(monitor.name);
  EXPECT_EQ(names, before["n2"]) << "it comes to the same";
}

} // namespace overwatch
