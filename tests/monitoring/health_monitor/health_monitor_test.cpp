#include "runtime/monitoring/health_monitor/health_monitor.hpp"
#include "tests/monitoring/health_monitor/original_file.hpp"

#include <gmock/gmock.h>

#include <sstream>

namespace overwatch::health_monitor {

using testing::HasSubstr;

namespace {

class played_probe : public probe {
public:
  explicit played_probe(std::vector<probe_finding> findings) : findings_{std::move(findings)} {}
  std::vector<probe_finding> look(milliseconds) override { return findings_; }

private:
  std::vector<probe_finding> findings_;
};

/// Probes that see agents `a...`, and no others.
probe_registry played_probes() {
  probe_registry result;
  const auto add = [&](monitor_kind kind, auto see) {
    result[kind].make = [see](const monitor_definition& x, const probe_services&) {
      return caf::expected<std::unique_ptr<probe>>{std::make_unique<played_probe>(see(x.target))};
    };
  };
  add(monitor_kind::system, [](const std::string&) -> std::vector<probe_finding> {
    return {{"n1",
             {{"cpu_percent", 96.5, "%", ""}, {"memory_percent", {}, "%", "no /proc"}, {"other", 1, "", ""}},
             "",
             false}};
  });
  add(monitor_kind::filesystem, [](const std::string& target) -> std::vector<probe_finding> {
    return {{target, {{"used_percent", 20, "%", ""}}, "", false}};
  });
  add(monitor_kind::agent, [](const std::string& id) -> std::vector<probe_finding> {
    return {{id, {{"agent_active", id[0] == 'a' ? 1.0 : 0.0, "bool", ""}}, "", false}};
  });
  return result;
}

class HealthMonitorTest : public sqlite_fixture {
protected:
  using action = health_monitor_call::action;

  int run(health_monitor_call call, const probe_registry& probes = played_probes()) {
    call.database = path;
    std::istringstream in;
    std::ostringstream out_stream;
    std::ostringstream err_stream;
    const cli::console console{in, out_stream, err_stream};
    const auto status = run_health_monitor(call, console, probes);
    out = out_stream.str();
    err = err_stream.str();
    return status;
  }

  int run(action what, const std::string& type = {}, const std::string& id = {}) {
    health_monitor_call call;
    call.what = what;
    call.type = type;
    call.id = id;
    return run(call);
  }

  std::string out, err;
};

} // namespace

TEST_F(HealthMonitorTest, AddedMonitorsAreListed) {
  EXPECT_EQ(run(action::list), 0);
  EXPECT_EQ(out, "Current Monitors\n====================\nAgents: None\n\nWorkspaces: None\n");
  EXPECT_EQ(run(action::add, "agent", "a1"), 0);
  EXPECT_EQ(out, "Added agent monitor: a1\n");
  EXPECT_EQ(run(action::add, "workspace", "w\x1b"), 0);
  EXPECT_EQ(run(action::list), 0);
  EXPECT_EQ(out, "Current Monitors\n====================\nAgents:\n  - a1\n\nWorkspaces:\n  - w\\x1b\n");
  EXPECT_EQ(run(action::remove, "agent", "a1"), 0);
  EXPECT_EQ(out, "Removed agent monitor: a1\n");
  EXPECT_EQ(run(action::list), 0);
  EXPECT_THAT(out, HasSubstr("Agents: None\n"));
}

TEST_F(HealthMonitorTest, LooksInRoundsUntilItIsStopped) {
  run(action::add, "agent", "a1");
  health_monitor_call call;
  call.what = action::start;
  call.agents = {"a2", "b1"};
  call.interval = std::chrono::seconds{60};
  std::vector<milliseconds> waits;
  call.wait = [&](milliseconds duration) {
    waits.push_back(duration);
    if (waits.size() == 1) // while it runs
      query("INSERT INTO health_monitors VALUES ('agent', 'a3', TRUE)");
    return waits.size() == 2;
  };
  EXPECT_EQ(run(call), 0);
  EXPECT_EQ(waits, std::vector<milliseconds>(2, std::chrono::seconds{60}));
  EXPECT_EQ(out, "Starting HealthMonitor daemon...\nDatabase: " + path +
                   "\nCheck interval: 60s\nAlert cooldown: 300s\nLog level: INFO\nMonitoring agents: a2, b1\n"
                   "Press Ctrl+C to stop...\n");
  EXPECT_THAT(err, HasSubstr(" - HealthMonitor - CRITICAL - ALERT [CRITICAL] cpu:system - cpu_usage_percent is 96.5% "
                             "(threshold: 80.0)\n"));
  EXPECT_THAT(err, HasSubstr("HealthMonitor - WARNING - system: memory_percent has no value: no /proc\n"));
  EXPECT_THAT(err, HasSubstr("HealthMonitor - INFO - HealthMonitor stopped\n"));
  EXPECT_THAT(err, testing::Not(HasSubstr("DEBUG")));
  EXPECT_EQ(
    query("SELECT resource_type, resource_id, metric_name, value, status, COUNT(*) FROM health_metrics GROUP BY "
          "1, 2, 3 ORDER BY 1, 2"),
    (std::vector<std::string>{"agent|a1|agent_active|1.0|healthy|2", "agent|a2|agent_active|1.0|healthy|2",
                              "agent|a3|agent_active|1.0|healthy|1", "agent|b1|agent_active|0.0|critical|2",
                              "cpu|system|cpu_usage_percent|96.5|critical|2",
                              "filesystem|system|disk_usage_percent|20.0|healthy|2"}));
  EXPECT_EQ(query("SELECT COUNT(*) FROM health_alerts"), std::vector<std::string>{"2"});
  EXPECT_EQ(query("SELECT resource_id FROM health_monitors ORDER BY 1"), (std::vector<std::string>{"a1", "a3"}));
}

TEST_F(HealthMonitorTest, RunsAsSoonAsItLooks) {
  health_monitor_call call;
  call.what = action::start;
  call.wait = [](milliseconds) { return true; };
  std::string seen;
  auto probes = played_probes();
  probes[monitor_kind::system].make = [&](const monitor_definition&, const probe_services&) {
    run(action::status);
    seen = out;
    return caf::expected<std::unique_ptr<probe>>{std::make_unique<played_probe>(std::vector<probe_finding>{})};
  };
  EXPECT_EQ(run(call, probes), 0);
  EXPECT_THAT(seen, HasSubstr("\nRunning: True\n"));
}

TEST_F(HealthMonitorTest, StatusTellsWhatIsInTheFile) {
  make_original();
  EXPECT_EQ(run(action::status), 0);
  EXPECT_THAT(out,
              HasSubstr("HealthMonitor Status\n==============================\nDatabase: " + path + "\nTimestamp: 2"));
  EXPECT_THAT(out, HasSubstr("\nRunning: False\nMonitored Agents: 0\nMonitored Workspaces: 0\nRecent Metrics: 0\n"
                             "Active Alerts: 1\n\nActive Alerts:\n  [CRITICAL] agent:a1\n    agent_active is 1.0bool"));
  health_monitor_call call;
  call.json = true;
  EXPECT_EQ(run(call), 0);
  EXPECT_THAT(out,
              HasSubstr(R"("running":false,"monitored_agents":0,"monitored_workspaces":0,"recent_metrics_count":0,)"
                        R"("metrics_by_status":{},"active_alerts_count":1,"active_alerts":[{"resource_type":"agent")"));
}

TEST_F(HealthMonitorTest, AFileThatCannotBeOpenedFailsTheCommand) {
  path = "/no/such/directory/file.db";
  EXPECT_EQ(run(action::status), 1);
  EXPECT_EQ(out, "Error getting status: unable to open database file\n");
  EXPECT_EQ(run(action::add, "agent", "a"), 1);
  EXPECT_EQ(out, "Error adding monitor: unable to open database file\n");
}

} // namespace overwatch::health_monitor
