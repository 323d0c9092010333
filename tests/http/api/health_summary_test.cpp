#include "tests/http/server_fixture.hpp"

using namespace overwatch;

namespace {

class HealthSummaryTest : public server_fixture {
protected:
  void SetUp() override { start(); }
};

resource_state resource(monitor_kind kind, std::initializer_list<std::pair<health_status, timestamp>> readings) {
  resource_state x;
  x.resource_type = name_of(kind);
  x.resource_id = "r";
  for (const auto& [status, time] : readings) {
    metric_reading reading;
    reading.metric = "m";
    reading.status = status;
    reading.time = time;
    x.readings.push_back(reading);
  }
  return x;
}

} // namespace

TEST_F(HealthSummaryTest, CountsWhatIsNotOlderThanFiveMinutes) {
  const auto old = now() - std::chrono::minutes{6};
  {
    std::lock_guard lock{node->mutex};
    auto& monitor = node->monitors["m"];
    monitor.name = "m";
    monitor.resources = {
      resource(monitor_kind::agent, {{health_status::healthy, now()}, {health_status::critical, now()}}),
      resource(monitor_kind::agent, {{health_status::critical, old}}),
      resource(monitor_kind::workspace, {{health_status::healthy, now()}}), resource(monitor_kind::system, {})};
    for (int i = 0; i < 1'002; ++i) { // more than a page
      alert_record alert;
      alert.id = node->ids.next(now(), 0);
      alert.resource_type = "agent";
      alert.resource_id = "a1";
      alert.metric = i == 0 ? "" : "agent_active";
      alert.severity = health_status::critical;
      alert.state = i == 1 ? alert_state::resolved : i == 2 ? alert_state::acknowledged : alert_state::open;
      alert.message = "m";
      node->alerts[alert.id] = alert;
    }
  }
  auto summary = json_of(call("GET", "/health/summary"));
  EXPECT_EQ(summary.at("running"), boost::json::value(true));
  EXPECT_EQ(summary.at("monitored_agents").to_number<int>(), 2);
  EXPECT_EQ(summary.at("monitored_workspaces").to_number<int>(), 1);
  EXPECT_EQ(summary.at("recent_metrics_count").to_number<int>(), 3);
  EXPECT_EQ(boost::json::serialize(summary.at("metrics_by_status")), R"({"critical":1,"healthy":2})");
  EXPECT_EQ(summary.at("active_alerts_count").to_number<int>(), 1'001);
  const auto& alerts = summary.at("active_alerts").as_array();
  ASSERT_EQ(alerts.size(), 1'001u);
  EXPECT_EQ(alerts.front().at("alert_type").as_string(), "agent_active_threshold_exceeded");
  EXPECT_EQ(alerts.back().at("alert_type").as_string(), "unhealthy");
  EXPECT_EQ(alerts.front().at("severity").as_string(), "critical");
}
