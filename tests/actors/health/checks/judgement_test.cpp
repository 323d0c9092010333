#include "actors/health/checks/judgement.hpp"

#include <gtest/gtest.h>

namespace overwatch {

using namespace std::chrono_literals;

namespace {

using steady = std::chrono::steady_clock::time_point;

metric_limits above(double warning, double critical, milliseconds lasting = 0ms) {
  return {comparison::above, warning, critical, std::nullopt, lasting};
}

metric_limits below(double warning, double critical) {
  return {comparison::below, warning, critical, std::nullopt, 0ms};
}

/// The statuses after each of these percentages, one a second.
std::vector<health_status> judge_all(const metric_limits& limits, const std::vector<double>& values,
                                     const std::string& unit = "%") {
  metric_judgement x;
  std::vector<health_status> result;
  steady time{1h};
  for (auto value : values)
    result.push_back(x.judge(value, unit, limits, time += 1s));
  return result;
}

constexpr auto healthy = health_status::healthy;
constexpr auto degraded = health_status::degraded;
constexpr auto critical = health_status::critical;
constexpr auto no_data = health_status::no_data;

} // namespace

using statuses = std::vector<health_status>;

TEST(JudgementTest, LimitsCountFromTheirOwnValueOn) {
  EXPECT_EQ(judge_all(above(80, 95), {79.9, 80, 94.9, 95, 100}),
            (statuses{healthy, degraded, degraded, critical, critical}));
  EXPECT_EQ(judge_all(below(20, 5), {21, 20, 5, 0}, "GB"), (statuses{healthy, degraded, critical, critical}));
  EXPECT_EQ(judge_all({}, {1e9, -1e9}), (statuses{healthy, healthy}));
}

TEST(JudgementTest, ValueAtTheEdgeChangesTheStatusOnce) {
  metric_judgement x;
  auto changes = 0;
  auto before = healthy;
  for (auto second = 0; second < 600; second += 10) {
    auto now = x.judge(second % 20 == 0 ? 79 : 81, "%", above(80, 95), steady{1h} + std::chrono::seconds{second});
    changes += now != before ? 1 : 0;
    before = now;
  }
  EXPECT_EQ(changes, 1);
  EXPECT_EQ(before, degraded);
}

TEST(JudgementTest, ItIsOverTenPercentAwayFromTheLimitThatWasReached) {
  EXPECT_EQ(judge_all(above(80, 95), {96, 85.6, 85.5, 72.1, 72}),
            (statuses{critical, critical, degraded, degraded, healthy}));
  EXPECT_EQ(judge_all(below(20, 5), {4, 5.4, 5.5, 21.9, 22}, "GB"),
            (statuses{critical, critical, degraded, degraded, healthy}));
  EXPECT_EQ(judge_all(above(-20, -10), {-15, -21, -22}, "C"), (statuses{degraded, degraded, healthy}));
}

TEST(JudgementTest, ClearValueEndsIt) {
  auto limits = above(80, 95);
  limits.clear = 60;
  EXPECT_EQ(judge_all(limits, {96, 84, 61, 60}), (statuses{critical, degraded, degraded, healthy}));
  limits.clear = 79;
  EXPECT_EQ(judge_all(limits, {96, 79}), (statuses{critical, healthy}));
  metric_limits one{comparison::above, std::nullopt, 95, 50, 0ms};
  EXPECT_EQ(judge_all(one, {95, 51, 50}), (statuses{critical, critical, healthy}));
}

TEST(JudgementTest, WhatIsReachedCanAlwaysClear) {
  EXPECT_EQ(judge_all(below(95, 91), {95, 97, 98}), (statuses{degraded, degraded, healthy})) << "not at 104.5 %";
  EXPECT_EQ(judge_all(below(0.95, 0.5), {0, 1}, "bool"), (statuses{critical, healthy}));
  EXPECT_EQ(judge_all(above(1, 2), {1, 0}, ""), (statuses{degraded, healthy}));
  auto out_of_reach = above(80, 95);
  out_of_reach.clear = -1;
  EXPECT_EQ(judge_all(out_of_reach, {80, 41, 40}), (statuses{degraded, degraded, healthy}));
}

TEST(JudgementTest, BadValueCountsOnceItLasted) {
  auto limits = above(80, 95, 3s);
  EXPECT_EQ(judge_all(limits, {90, 90, 90, 90}), (statuses{healthy, healthy, healthy, degraded}));
  EXPECT_EQ(judge_all(limits, {90, 90, 79, 90, 90, 90, 90}),
            (statuses{healthy, healthy, healthy, healthy, healthy, healthy, degraded}));
  EXPECT_EQ(judge_all(limits, {90, 90, 96, 96, 96, 96}),
            (statuses{healthy, healthy, healthy, degraded, degraded, critical}));
}

TEST(JudgementTest, ThirdMissedValueIsNoData) {
  metric_judgement x;
  x.judge(90, "%", above(80, 95), steady{1h});
  EXPECT_EQ(x.miss(), degraded);
  EXPECT_EQ(x.miss(), degraded);
  EXPECT_EQ(x.miss(), no_data);
  EXPECT_EQ(x.miss(), no_data);
  EXPECT_EQ(x.judge(75, "%", above(80, 95), steady{2h}), degraded) << "nothing said that it was over";
  EXPECT_EQ(x.judge(70, "%", above(80, 95), steady{3h}), healthy);
}

TEST(JudgementTest, NothingIsKnownBeforeAValueOrThreeMisses) {
  metric_judgement x;
  EXPECT_FALSE(x.known());
  for (auto i = 0; i < 3; ++i) { // the first is not counted: some values are differences of two
    x.miss();
    EXPECT_FALSE(x.known());
  }
  EXPECT_EQ(x.miss(), no_data);
  EXPECT_TRUE(x.known());
}

TEST(JudgementTest, OtherLimitsJudgeAnew) {
  metric_judgement x;
  EXPECT_EQ(x.judge(85, "%", above(80, 95), steady{1h}), degraded);
  EXPECT_EQ(x.judge(85, "%", above(90, 95), steady{1h + 1s}), healthy) << "90 was never reached";
  EXPECT_EQ(x.judge(85, "%", above(80, 95, 5s), steady{1h + 2s}), healthy);
  EXPECT_EQ(x.judge(85, "%", above(80, 95, 5s), steady{1h + 7s}), degraded);
  EXPECT_EQ(x.judge(85, "%", above(70, 95, 1h), steady{1h + 8s}), degraded) << "it has lasted already";
}

TEST(JudgementTest, GoesOnFromWhatWasKnown) {
  metric_judgement x{degraded};
  EXPECT_TRUE(x.known());
  EXPECT_EQ(x.judge(75, "%", above(80, 95), steady{1h}), degraded);
  EXPECT_EQ(metric_judgement{no_data}.status(), no_data);
}

TEST(JudgementTest, NoDataIsWorseThanHealthyOnly) {
  EXPECT_EQ(worse(healthy, no_data), no_data);
  EXPECT_EQ(worse(no_data, degraded), degraded);
  EXPECT_EQ(worse(critical, health_status::unhealthy), critical);
}

TEST(LimitRulesTest, FirstRuleCountsWhoseHoursAreOpen) {
  constexpr timestamp friday_morning{1'800'000'000s}; // 08:00 UTC, 17:00 in Tokyo
  metric_rule office{"cpu_percent", above(50, 60), {{0x7F, 9 * 60, 18 * 60}}};
  metric_rule always{"cpu_percent", above(80, 95), {}};
  metric_rule other{"memory_percent", above(85, 95), {}};
  limit_rules tokyo{{office}, {always, other}, "Asia/Tokyo"};
  EXPECT_EQ(tokyo.find("cpu_percent", friday_morning)->warning, 50);
  EXPECT_EQ(tokyo.find("cpu_percent", friday_morning + 1h)->warning, 80) << "those of the kind";
  EXPECT_EQ(tokyo.find("memory_percent", friday_morning)->warning, 85);
  EXPECT_FALSE(tokyo.find("load_per_core", friday_morning));
  limit_rules utc{{office}, {always}, "UTC"};
  EXPECT_EQ(utc.find("cpu_percent", friday_morning)->warning, 80);
}

TEST(LimitRulesTest, RuleWithoutLimitsSwitchesOffWhatFollows) {
  metric_rule off{"cpu_percent", {}, {}};
  metric_rule usual{"cpu_percent", above(80, 95), {}};
  limit_rules x{{off}, {usual}, "UTC"};
  auto found = x.find("cpu_percent", timestamp{});
  ASSERT_TRUE(found);
  EXPECT_FALSE(found->warning);
}

} // namespace overwatch
