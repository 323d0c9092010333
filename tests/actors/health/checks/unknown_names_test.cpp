#include "actors/health/checks/unknown_names.hpp"

#include <gtest/gtest.h>

namespace overwatch {

class UnknownNamesTest : public ::testing::Test {
protected:
  UnknownNamesTest() {
    monitor.name = "web";
    monitor.definition.kind = monitor_kind::service;
    monitor.definition.target = "http://web/";
  }

  void see(const std::string& metric) {
    monitor.resources.resize(1);
    monitor.resources[0].status = health_status::healthy;
    monitor.resources[0].readings.emplace_back().metric = metric;
  }

  monitor_record monitor;
};

TEST_F(UnknownNamesTest, NodeThatNeverReportedIsNamed) {
  say_what_is_unknown(monitor, {"n1"});
  EXPECT_TRUE(monitor.resources.empty()) << "any node may look";
  monitor.definition.node = "n1";
  say_what_is_unknown(monitor, {"n1"});
  EXPECT_TRUE(monitor.resources.empty()) << "it will look";
  monitor.definition.node = "n9";
  say_what_is_unknown(monitor, {"n1", "n2"});
  ASSERT_EQ(monitor.resources.size(), 1u);
  EXPECT_EQ(monitor.resources[0].status, health_status::no_data);
  EXPECT_EQ(monitor.resources[0].resource_id, "http://web/");
  EXPECT_EQ(monitor.resources[0].problem, "no node \"n9\" has reported yet; known nodes: n1, n2");
}

TEST_F(UnknownNamesTest, ThresholdWithoutAValueIsShown) {
  see("latency_ms");
  monitor.definition.limits = {{"latency_ms", {}, {}}, {"latency", {}, {}}, {"latency", {}, {}}};
  auto before = monitor;
  say_what_is_unknown(monitor, {});
  ASSERT_EQ(monitor.resources[0].readings.size(), 2u);
  const auto& unknown = monitor.resources[0].readings[1];
  EXPECT_EQ(unknown.metric, "latency");
  EXPECT_EQ(unknown.status, health_status::no_data);
  EXPECT_EQ(unknown.note, "the metric has a threshold but no value; available metrics: latency_ms");
  EXPECT_EQ(monitor.resources[0].status, health_status::healthy);
  before.resources[0].problem = "connection refused";
  say_what_is_unknown(before, {});
  EXPECT_EQ(before.resources[0].readings.size(), 1u) << "it was not seen whole";
}

} // namespace overwatch
