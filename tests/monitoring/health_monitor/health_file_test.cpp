#include "runtime/monitoring/health_monitor/health_file.hpp"
#include "tests/monitoring/health_monitor/original_file.hpp"

#include "config/text/iso_time.hpp"

#include <unistd.h>

namespace overwatch::health_monitor {

namespace {

class HealthFileTest : public sqlite_fixture {
protected:
  health_file open() {
    auto file = health_file::open(path);
    EXPECT_TRUE(file);
    return std::move(*file);
  }

  /// As many alerts as were written.
  size_t write(health_file& file, double cpu, std::chrono::seconds after) {
    auto alerts = file.write({{"cpu", "system", "cpu_usage_percent", cpu, 80, 95, "%"}}, noon + after, cooldown);
    EXPECT_TRUE(alerts);
    return alerts ? alerts->size() : 0;
  }

  static constexpr std::chrono::seconds cooldown{300};
  const timestamp noon = *parse_utc_time("2026-12-20T10:00:00");
};

} // namespace

TEST_F(HealthFileTest, GoesOnWithAFileOfTheOriginal) {
  make_original();
  const auto schema =
    query("SELECT name, sql FROM sqlite_master WHERE name NOT LIKE 'health_monitors%' AND name NOT LIKE "
          "'health_runs%' AND name NOT LIKE 'sqlite_%' ORDER BY name");
  auto file = open();
  auto before = file.read_summary(noon);
  ASSERT_TRUE(before);
  EXPECT_EQ(before->recent_metrics, 1u);
  ASSERT_EQ(before->active_alerts.size(), 1u);
  ASSERT_TRUE(file.write({{"agent", "a1", "agent_active", 1, 0.5, 0.1, "bool"}}, noon, cooldown));
  EXPECT_EQ(query("SELECT * FROM health_metrics WHERE id = 2"),
            std::vector<std::string>{"2|agent|a1|agent_active|1.0|0.5|0.1|2026-12-20T10:00:00.000000|bool|healthy"});
  EXPECT_EQ(query("SELECT resolved, resolved_at FROM health_alerts"),
            std::vector<std::string>{"1|2026-12-20T10:00:00.000000"});
  EXPECT_EQ(query("SELECT name, sql FROM sqlite_master WHERE name NOT LIKE 'health_monitors%' AND name NOT LIKE "
                  "'health_runs%' AND name NOT LIKE 'sqlite_%' ORDER BY name"),
            schema);
}

TEST_F(HealthFileTest, ANewFileHasTheColumnsOfTheOriginal) {
  make_original();
  const auto columns = [&] {
    auto result = query("PRAGMA table_info(health_metrics)");
    for (const auto& row : query("PRAGMA table_info(health_alerts)"))
      result.push_back(row);
    for (const auto* index : {"idx_metrics_resource", "idx_metrics_timestamp", "idx_alerts_resource"})
      for (const auto& row : query("PRAGMA index_info(" + std::string{index} + ")"))
        result.push_back(row);
    return result;
  };
  const auto original = columns();
  std::filesystem::remove(path);
  open();
  EXPECT_EQ(columns(), original);
  EXPECT_GT(original.size(), 20u);
}

TEST_F(HealthFileTest, AlertsStayOpenUntilTheMetricIsHealthy) {
  auto file = open();
  EXPECT_EQ(write(file, 85, std::chrono::seconds{0}), 1u);
  EXPECT_EQ(write(file, 85, std::chrono::seconds{30}), 0u);
  EXPECT_EQ(write(file, 99, std::chrono::seconds{60}), 1u);  // worse
  EXPECT_EQ(write(file, 99, std::chrono::seconds{400}), 1u); // the cooldown is over
  EXPECT_EQ(query("SELECT severity, resolved FROM health_alerts ORDER BY id"),
            (std::vector<std::string>{"unhealthy|0", "critical|0", "critical|0"}));
  EXPECT_EQ(write(file, 10, std::chrono::seconds{430}), 0u);
  EXPECT_EQ(query("SELECT COUNT(*) FROM health_alerts WHERE resolved = FALSE"), std::vector<std::string>{"0"});
  EXPECT_EQ(write(file, 99, std::chrono::seconds{460}), 0u); // the same again
  EXPECT_EQ(query("SELECT COUNT(*) FROM health_alerts WHERE resolved = FALSE AND resolved_at IS NULL"),
            std::vector<std::string>{"1"});
}

TEST_F(HealthFileTest, TheSummaryCountsFiveMinutes) {
  auto file = open();
  write(file, 10, std::chrono::seconds{0});
  write(file, 85, std::chrono::seconds{200});
  write(file, 10, std::chrono::seconds{310});
  auto x = file.read_summary(noon + std::chrono::seconds{310});
  ASSERT_TRUE(x);
  EXPECT_EQ(x->recent_metrics, 2u);
  EXPECT_EQ(x->metrics_by_status, (std::map<std::string, uint64_t>{{"healthy", 1}, {"unhealthy", 1}}));
  EXPECT_FALSE(x->running);
}

TEST_F(HealthFileTest, WhoIsAddedStays) {
  {
    auto file = open();
    EXPECT_FALSE(file.add("agent", "a1"));
    EXPECT_FALSE(file.add("workspace", "w1"));
    EXPECT_FALSE(file.begin_run({{"a1", "a2"}, {"w2"}}));
    EXPECT_FALSE(file.note_run(getpid(), noon + std::chrono::minutes{1}));
  }
  auto file = open();
  auto running = file.read_summary(noon);
  ASSERT_TRUE(running);
  EXPECT_TRUE(running->running);
  EXPECT_FALSE(file.read_summary(noon + std::chrono::minutes{2})->running); // it has not looked again
  EXPECT_EQ(running->monitors.agents, (std::set<std::string>{"a1", "a2"}));
  EXPECT_FALSE(file.end_run(getpid()));
  EXPECT_EQ(file.read_monitors()->agents, std::set<std::string>{"a1"});
  EXPECT_EQ(file.read_monitors()->workspaces, std::set<std::string>{"w1"});
  EXPECT_FALSE(file.read_summary(noon)->running);
}

TEST_F(HealthFileTest, WhoIsRemovedHasNoAlerts) {
  make_original();
  auto file = open();
  EXPECT_FALSE(file.add("agent", "a1"));
  EXPECT_FALSE(file.remove("agent", "a1", noon));
  EXPECT_TRUE(file.read_monitors()->agents.empty());
  EXPECT_TRUE(file.read_summary(noon)->active_alerts.empty());
}

TEST_F(HealthFileTest, WhatIsOldIsThinnedOutAndThenRemoved) {
  auto file = open();
  const auto day = std::chrono::hours{24};
  for (int i = 0; i < 20; ++i) { // each 30 seconds, ten minutes long
    const auto step = std::chrono::seconds{30 * i};
    write(file, i == 7 ? 85 : 10, step - 40 * day);
    write(file, i == 7 ? 85 : 10, step - 3 * day);
    write(file, 10, step - day);
  }
  auto more = file.prune(noon);
  ASSERT_TRUE(more);
  EXPECT_FALSE(*more);
  EXPECT_EQ(query("SELECT substr(timestamp, 1, 10), COUNT(*), MAX(value) FROM health_metrics GROUP BY 1"),
            (std::vector<std::string>{"2026-12-17|1|85.0", "2026-12-19|20|10.0"}));
  EXPECT_EQ(query("SELECT substr(timestamp, 1, 10) FROM health_alerts"), std::vector<std::string>{"2026-12-17"});
}

TEST_F(HealthFileTest, OldRepeatsOfAnOpenAlertAreRemoved) {
  auto file = open();
  for (const int days : {50, 40})
    write(file, 99, -days * std::chrono::hours{24});
  ASSERT_TRUE(file.prune(noon));
  EXPECT_EQ(query("SELECT id, resolved FROM health_alerts"), std::vector<std::string>{"2|0"});
}

TEST_F(HealthFileTest, GivesSpaceBack) {
  auto file = open();
  query(
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 25000) INSERT INTO health_metrics "
    "(resource_type, resource_id, metric_name, value, threshold_warning, threshold_critical, timestamp, unit, "
    "status) SELECT 'cpu', 'system', hex(randomblob(100)), 1, 80, 95, '2026-01-01T00:00:00', '%', 'healthy' FROM n");
  const auto full = std::filesystem::file_size(path);
  size_t rounds = 1;
  while (*file.prune(noon))
    ++rounds;
  EXPECT_EQ(rounds, 3u); // in steps, so that readers need not wait
  EXPECT_LT(std::filesystem::file_size(path), full / 10);
}

TEST_F(HealthFileTest, WhatIsNoDatabaseIsNamed) {
  std::filesystem::create_directory(path);
  EXPECT_FALSE(health_file::open(path));
}

} // namespace overwatch::health_monitor
