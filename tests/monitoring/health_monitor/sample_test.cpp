#include "runtime/monitoring/health_monitor/sample.hpp"

#include "config/text/iso_time.hpp"

#include <gtest/gtest.h>

namespace overwatch::health_monitor {

namespace {

sample cpu(double value) { return {"cpu", "system", "cpu_usage_percent", value, 80, 95, "%"}; }
sample active(double value) { return {"agent", "a1", "agent_active", value, 0.5, 0.1, "bool"}; }

const timestamp noon = *parse_utc_time("2026-12-20T12:00:00");
constexpr std::chrono::seconds cooldown{300};

alert_change change(level now_is, level last, std::chrono::seconds age, bool resolved) {
  return change_of(now_is, last_alert{last, noon - age, resolved}, noon, cooldown);
}

} // namespace

TEST(SampleTest, HighOrLowValuesAreBad) {
  EXPECT_EQ(level_of(cpu(79.9)), level::healthy);
  EXPECT_EQ(level_of(cpu(80)), level::unhealthy);
  EXPECT_EQ(level_of(cpu(95)), level::critical);
  EXPECT_EQ(level_of(active(1)), level::healthy);
  EXPECT_EQ(level_of(active(0.5)), level::unhealthy);
  EXPECT_EQ(level_of(active(0)), level::critical);
}

TEST(SampleTest, SaysWhatPythonSaid) {
  EXPECT_EQ(message_of(cpu(97.5)), "cpu_usage_percent is 97.5% (threshold: 80.0)");
  EXPECT_EQ(message_of({"workspace", "a", "workspace_size_mb", 100000, 1000, 5000, "MB"}),
            "workspace_size_mb is 100000.0MB (threshold: 1000.0)");
  EXPECT_EQ(metadata_of(active(0)),
            R"({"current_value": 0.0, "threshold_warning": 0.5, "threshold_critical": 0.1, "unit": "bool"})");
}

TEST(SampleTest, TimesHaveNoZone) {
  EXPECT_EQ(file_time(noon), "2026-12-20T12:00:00.000000");
  EXPECT_EQ(parse_utc_time("2026-12-20T12:00:00.000250"), noon + std::chrono::microseconds{250});
  EXPECT_EQ(parse_utc_time("2026-12-20T12:00:00.5"), noon + std::chrono::milliseconds{500});
  EXPECT_FALSE(parse_utc_time("noon"));
}

TEST(SampleTest, AnAlertIsWrittenAgainAfterTheCooldown) {
  EXPECT_EQ(change_of(level::unhealthy, std::nullopt, noon, cooldown), alert_change::write);
  EXPECT_EQ(change(level::unhealthy, level::unhealthy, std::chrono::seconds{300}, false), alert_change::none);
  EXPECT_EQ(change(level::unhealthy, level::unhealthy, std::chrono::seconds{301}, false), alert_change::write);
  EXPECT_EQ(change(level::unhealthy, level::unhealthy, std::chrono::seconds{-60}, false), alert_change::write);
}

TEST(SampleTest, WhatGetsWorseIsWrittenAtOnce) {
  EXPECT_EQ(change(level::critical, level::unhealthy, std::chrono::seconds{1}, false), alert_change::write);
  EXPECT_EQ(change(level::unhealthy, level::critical, std::chrono::seconds{1}, false), alert_change::none);
}

TEST(SampleTest, WhatComesBackSoonIsTheSameAlert) {
  EXPECT_EQ(change(level::healthy, level::critical, std::chrono::seconds{9}, false), alert_change::resolve);
  EXPECT_EQ(change(level::healthy, level::critical, std::chrono::seconds{9}, true), alert_change::none);
  EXPECT_EQ(change(level::critical, level::critical, std::chrono::seconds{9}, true), alert_change::reopen);
  EXPECT_EQ(change_of(level::healthy, std::nullopt, noon, cooldown), alert_change::none);
}

} // namespace overwatch::health_monitor
