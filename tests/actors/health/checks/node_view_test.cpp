#include "actors/health/checks/node_view.hpp"

#include <gtest/gtest.h>

namespace overwatch {

class NodeViewTest : public ::testing::Test {
protected:
  static resource_state disk(const std::string& id, double used, health_status status = health_status::healthy,
                             const std::string& monitor = "disks") {
    resource_state x;
    x.monitor = monitor;
    x.resource_type = "disk";
    x.resource_id = id;
    x.status = status;
    metric_reading reading;
    reading.metric = "used_percent";
    reading.unit = "%";
    reading.value = used;
    reading.status = status;
    x.readings.push_back(reading);
    return x;
  }

  watch_report report(bool all = false, bool accepted = true) {
    auto result = view.report(1, all);
    view.settled(accepted);
    return result;
  }

  node_view view{"here"};
};

TEST_F(NodeViewTest, ReportsWhatChanged) {
  EXPECT_TRUE(view.put_all("disks", {disk("sda", 10), disk("sdb", 10)}));
  EXPECT_EQ(report().resources.size(), 2u);
  EXPECT_FALSE(view.put_all("disks", {disk("sda", 11), disk("sdb", 11)})) << "only the values";
  EXPECT_TRUE(report().resources.empty());
  EXPECT_TRUE(view.put_all("disks", {disk("sda", 91, health_status::degraded), disk("sdb", 12)}));
  auto changed = report();
  ASSERT_EQ(changed.resources.size(), 1u);
  EXPECT_EQ(changed.resources[0].resource_id, "sda");
  auto all = report(true);
  EXPECT_EQ(all.resources.size(), 2u);
  EXPECT_EQ(all.resources[1].readings[0].value, 12);
}

TEST_F(NodeViewTest, AnotherCauseOfAFailureIsReportedAtOnce) {
  auto x = disk("sda", 10, health_status::unhealthy);
  x.problem = "read-only";
  view.put(x);
  EXPECT_FALSE(view.put(x));
  x.problem = "input/output error";
  EXPECT_TRUE(view.put(x));
}

TEST_F(NodeViewTest, SaysWhatIsGone) {
  view.put_all("disks", {disk("sda", 10), disk("sdb", 10)});
  report();
  EXPECT_TRUE(view.put_all("disks", {disk("sda", 10)}));
  using gone = std::vector<std::pair<std::string, std::string>>;
  EXPECT_EQ(report().gone, (gone{{"disk", "sdb"}}));
  EXPECT_TRUE(report().gone.empty());
}

TEST_F(NodeViewTest, WhatNobodyTookIsSaidAgain) {
  view.put_all("disks", {disk("sda", 10), disk("sdb", 10)});
  report();
  view.put_all("disks", {disk("sda", 91, health_status::degraded)});
  report(false, false);
  EXPECT_TRUE(view.has_news());
  auto again = report();
  EXPECT_EQ(again.resources.size(), 1u);
  EXPECT_EQ(again.gone.size(), 1u);
  EXPECT_FALSE(view.has_news());
}

TEST_F(NodeViewTest, OfSeveralMonitorsTheWorstIsTold) {
  view.put_all("disks", {disk("sda", 91, health_status::degraded), disk("sdb", 10)});
  view.put_all("root", {disk("sda", 91, health_status::healthy, "root")});
  auto all = report(true);
  ASSERT_EQ(all.resources.size(), 2u);
  EXPECT_EQ(all.resources[0].status, health_status::degraded);
  view.put_all("disks", {});
  auto changed = report();
  ASSERT_EQ(changed.resources.size(), 1u);
  EXPECT_EQ(changed.resources[0].monitor, "root");
}

TEST_F(NodeViewTest, IsNotGoneWhileAnotherMonitorSeesIt) {
  view.put_all("disks", {disk("sda", 10)});
  view.put_all("root", {disk("sda", 10, health_status::healthy, "root")});
  report();
  view.put_all("disks", {});
  EXPECT_TRUE(report().gone.empty());
  EXPECT_TRUE(view.put_all("root", {}));
  EXPECT_FALSE(view.put_all("root", {}));
  EXPECT_EQ(report().gone.size(), 1u);
}

TEST_F(NodeViewTest, HasWhatSeveralMonitorsSee) {
  view.put_all("disks", {disk("sda", 91, health_status::degraded)});
  view.put_all("root", {disk("sda", 10, health_status::healthy, "root")});
  EXPECT_EQ(view.resources().size(), 2u);
}

} // namespace overwatch
