#include "actors/health/checks/pushed_resources.hpp"

#include "tests/actors/health/pushed_rounds.hpp"

#include <gtest/gtest.h>

#include <limits>

namespace overwatch {

using namespace std::chrono_literals;

class PushedResourcesTest : public ::testing::Test {
protected:
  void advance(milliseconds duration) {
    now += duration;
    missed.clear();
    forgotten.clear();
    for (;;) {
      auto round = pushed->pass_time(now, [this](const auto&) { return has_open_alert; });
      forgotten.insert(forgotten.end(), round.removed.begin(), round.removed.end());
      if (round.orders.empty())
        return;
      for (auto& x : pushed->finish(reports_of(std::move(round)), now).resources)
        missed.push_back(std::move(x));
    }
  }

  static pushed_metric value(const std::string& id, double number, std::optional<metric_limits> limits = {}) {
    pushed_metric x;
    x.resource_id = id;
    x.metric = "depth";
    x.value = number;
    x.limits = limits;
    return x;
  }

  static pushed_metric sign_of_life(const std::string& id) {
    pushed_metric x;
    x.resource_id = id;
    return x;
  }

  resource_state push(const pushed_metric& x) {
    auto round = pushed->push({x}, now);
    EXPECT_TRUE(round) << describe(round.error()).message;
    if (!round)
      return {};
    auto result = pushed->finish(reports_of(std::move(*round)), now);
    history.insert(history.end(), result.samples.begin(), result.samples.end());
    must_commit = result.must_commit;
    return result.resources.at(0);
  }

  failure refusal(const std::vector<pushed_metric>& x) {
    auto round = pushed->push(x, now);
    if (!round)
      return describe(round.error());
    pushed->finish(reports_of(std::move(*round)), now);
    return {};
  }

  void watch(monitor_kind kind, const std::string& monitor, const std::string& target = {}, double warning = 10) {
    auto definition = std::make_shared<monitor_definition>();
    definition->kind = kind;
    definition->target = target;
    definition->interval = interval;
    definition->options = options;
    definition->limits = {{"depth", above(warning), {}}};
    monitors.set(monitor, monitor_document{std::move(definition), {}, now});
    advance(0ms);
  }

  /// Takes the changed documents, and confirms that they are committed.
  std::vector<put_command> commit() {
    auto documents = pushed->take_changed(100);
    pushed->take_changed(100);
    return documents;
  }

  static metric_limits above(double warning) { return {comparison::above, warning, std::nullopt, std::nullopt, 0ms}; }

  timestamp now{1'800'000'000s};
  milliseconds interval = 5min;
  std::map<std::string, std::string> options;
  monitor_book monitors;
  std::optional<pushed_resources> pushed{std::in_place, "here", monitors};
  bool has_open_alert = false;
  bool must_commit = false;
  std::vector<pushed_metric> history;
  std::vector<resource_state> missed;
  std::vector<pushed_resources::key> forgotten;
};

TEST_F(PushedResourcesTest, NeedsNoMonitorAndRemembersItsLimits) {
  EXPECT_EQ(push(value("mail", 7, above(5))).status, health_status::degraded);
  auto state = push(value("mail", 8));
  EXPECT_EQ(state.status, health_status::degraded);
  EXPECT_EQ(state.resource_type, "custom");
  EXPECT_EQ(state.node, "here");
  EXPECT_EQ(push(value("mail", 4)).status, health_status::healthy);
  EXPECT_EQ(history.size(), 3u);
}

TEST_F(PushedResourcesTest, MonitorHasTheLimitsOfItsResources) {
  watch(monitor_kind::custom, "queues", "queue-*");
  auto state = push(value("queue-a", 11));
  EXPECT_EQ(state.monitor, "queues");
  EXPECT_EQ(state.status, health_status::degraded);
  EXPECT_EQ(push(value("other", 11)).monitor, "");
  EXPECT_EQ(push(value("queue-a", 11, above(20))).status, health_status::healthy) << "the push knows better";
}

TEST_F(PushedResourcesTest, WhoDoesNotReportInTimeIsUnhealthy) {
  watch(monitor_kind::heartbeat, "backup");
  advance(4min);
  EXPECT_EQ(push(sign_of_life("backup")).status, health_status::healthy);
  advance(299s);
  EXPECT_TRUE(missed.empty());
  advance(1s);
  ASSERT_EQ(missed.size(), 1u);
  EXPECT_EQ(missed[0].resource_type, "heartbeat");
  EXPECT_EQ(missed[0].status, health_status::unhealthy);
  EXPECT_EQ(missed[0].problem, "missed report: expected every 5min");
  advance(48h);
  EXPECT_TRUE(missed.empty()) << "said once";
  EXPECT_TRUE(forgotten.empty()) << "it is still expected";
  EXPECT_EQ(push(sign_of_life("backup")).status, health_status::healthy);
}

TEST_F(PushedResourcesTest, WhoNeverReportedIsMissed) {
  watch(monitor_kind::heartbeat, "backup");
  advance(5min);
  EXPECT_EQ(missed.size(), 1u);
}

TEST_F(PushedResourcesTest, TimeOfWhatMovesDoesNotBeginAnew) {
  watch(monitor_kind::heartbeat, "backup");
  push(sign_of_life("backup"));
  auto stored = commit().at(0).value.value();
  advance(4min);
  pushed.emplace("there", monitors);
  ASSERT_TRUE(pushed->load(stored, now));
  advance(0s);
  EXPECT_EQ(missed.at(0).node, "there");
  advance(89s);
  EXPECT_TRUE(missed.empty()) << "the stored time may lag by 30 s";
  advance(1s);
  EXPECT_EQ(missed.size(), 1u);
}

TEST_F(PushedResourcesTest, OnlyEssentialChangesWaitForACommit) {
  push(value("mail", 1, above(5)));
  EXPECT_TRUE(must_commit);
  pushed->take_changed(100);
  push(value("mail", 2));
  EXPECT_TRUE(must_commit) << "the threshold is not committed yet";
  commit();
  push(value("mail", 3, above(5)));
  EXPECT_FALSE(must_commit);
  push(value("mail", 7));
  EXPECT_TRUE(must_commit);
  watch(monitor_kind::heartbeat, "backup");
  push(sign_of_life("backup"));
  commit();
  advance(29s);
  push(sign_of_life("backup"));
  EXPECT_FALSE(must_commit);
  advance(2s);
  push(sign_of_life("backup"));
  EXPECT_TRUE(must_commit);
}

TEST_F(PushedResourcesTest, FailuresOptionCountsPushesAndIntervals) {
  options = {{"failures", "2"}};
  watch(monitor_kind::custom, "mail");
  EXPECT_EQ(push(value("mail", 11)).status, health_status::healthy);
  EXPECT_EQ(push(value("mail", 11)).status, health_status::degraded);
  watch(monitor_kind::heartbeat, "backup");
  advance(599s);
  EXPECT_TRUE(missed.empty());
  advance(1s);
  EXPECT_EQ(missed.size(), 1u);
}

TEST_F(PushedResourcesTest, ClockStepKeepsTheDeadline) {
  watch(monitor_kind::heartbeat, "backup");
  pushed->move_times(24h);
  advance(24h + 299s);
  EXPECT_TRUE(missed.empty());
  advance(1s);
  EXPECT_EQ(missed.size(), 1u);
}

TEST_F(PushedResourcesTest, LostOrdersAreRepeated) {
  auto lose_round = [this] {
    EXPECT_EQ(pushed->pass_time(now, [](const auto&) { return false; }).orders.size(), 1u);
    EXPECT_FALSE(pushed->finish({}, now).is_complete);
  };
  watch(monitor_kind::heartbeat, "backup");
  pushed->move_times(24h);
  now += 24h;
  lose_round();
  advance(299s);
  EXPECT_TRUE(missed.empty()) << "the clock was corrected once";
  now += 1s;
  lose_round();
  advance(0s);
  EXPECT_EQ(missed.size(), 1u);
}

TEST_F(PushedResourcesTest, IsKeptWhileItHasAnOpenAlert) {
  push(value("mail", 7, above(5)));
  has_open_alert = true;
  advance(48h);
  EXPECT_TRUE(forgotten.empty());
  has_open_alert = false;
  advance(1h);
  EXPECT_EQ(forgotten.size(), 1u);
  EXPECT_FALSE(commit().at(0).value) << "its document is removed";
}

TEST_F(PushedResourcesTest, WhatIsMissedIsNotForgottenAtOnce) {
  interval = 48h;
  watch(monitor_kind::heartbeat, "backups", "backup-*");
  push(sign_of_life("backup-1"));
  advance(48h);
  EXPECT_EQ(missed.size(), 1u);
  EXPECT_TRUE(forgotten.empty());
  advance(24h);
  EXPECT_EQ(forgotten.size(), 1u);
}

TEST_F(PushedResourcesTest, IsForgottenAfterADayWithoutAWord) {
  push(value("mail", 7));
  advance(23h);
  push(value("mail", 7));
  advance(23h);
  EXPECT_TRUE(forgotten.empty());
  advance(1h);
  ASSERT_EQ(forgotten.size(), 1u);
  EXPECT_EQ(forgotten[0].second, "mail");
  EXPECT_FALSE(pushed->next());
}

TEST_F(PushedResourcesTest, AMonitorThatSharedItsTargetTakesOverWhenTheOtherIsRemoved) {
  watch(monitor_kind::heartbeat, "other");
  watch(monitor_kind::heartbeat, "strict", "job");
  interval = 1h;
  watch(monitor_kind::heartbeat, "lax", "job");
  EXPECT_EQ(push(sign_of_life("job")).monitor, "strict");
  monitors.set("strict", std::nullopt);
  advance(0ms);
  EXPECT_EQ(push(sign_of_life("job")).monitor, "lax");
  watch(monitor_kind::heartbeat, "lax", "next");
  EXPECT_EQ(forgotten, (std::vector<pushed_resources::key>{{"heartbeat", "job"}}));
  EXPECT_EQ(push(sign_of_life("next")).monitor, "lax");
  EXPECT_EQ(push(sign_of_life("other")).monitor, "other");
}

TEST_F(PushedResourcesTest, GoesWithItsMonitor) {
  push(value("mail", 7));
  watch(monitor_kind::custom, "mail");
  EXPECT_TRUE(forgotten.empty());
  EXPECT_EQ(missed.at(0).monitor, "mail");
  push(value("mail", 7));
  watch(monitor_kind::custom, "mail", {}, 5);
  EXPECT_TRUE(forgotten.empty()) << "only its limits changed";
  EXPECT_EQ(push(value("mail", 7)).status, health_status::degraded);
  monitors.set("mail", std::nullopt);
  advance(0s);
  EXPECT_EQ(forgotten.size(), 1u);
}

TEST_F(PushedResourcesTest, WhatComesLateIsHistoryOnly) {
  push(value("mail", 7, above(5)));
  auto late = value("mail", 1);
  late.time = now - 1min;
  EXPECT_EQ(push(late).readings.at(0).value, 7);
  EXPECT_EQ(history.back().time, late.time);
  late.time = now + 1h;
  push(late);
  EXPECT_EQ(history.back().time, now) << "nothing is from the future";
}

TEST_F(PushedResourcesTest, RefusedPushChangesNothing) {
  EXPECT_EQ(refusal({value("mail", 7), value("", 7)}).field, "/metrics/1/resource_id");
  EXPECT_EQ(refusal({value("mail", std::numeric_limits<double>::infinity())}).field, "/metrics/0/value");
  EXPECT_EQ(refusal({value("mail", 7, metric_limits{comparison::above, 9, 8, {}, 0ms})}).field,
            "/metrics/0/limits/critical");
  EXPECT_EQ(refusal({}).field, "/metrics");
  EXPECT_EQ(refusal(std::vector<pushed_metric>(max_pushed_metrics + 1, value("mail", 1))).field, "/metrics");
  std::vector<pushed_metric> many(max_metrics_of_resource + 1, value("mail", 1));
  for (size_t i = 0; i < many.size(); ++i)
    many[i].metric = std::to_string(i);
  EXPECT_EQ(refusal(many).field, "/metrics/100/metric");
  EXPECT_FALSE(pushed->has_changes());
  EXPECT_FALSE(pushed->next());
  many.pop_back();
  EXPECT_FALSE(refusal(many));
  EXPECT_FALSE(refusal(many)) << "the same again";
}

TEST_F(PushedResourcesTest, ResourcesAreBounded) {
  for (size_t i = 0; i < max_pushed_resources; i += 1'000) {
    std::vector<pushed_metric> some;
    for (size_t k = i; k < i + 1'000; ++k)
      some.push_back(sign_of_life(std::to_string(k)));
    EXPECT_FALSE(refusal(some));
  }
  EXPECT_EQ(refusal({sign_of_life("one more")}).code, ec::overloaded);
  EXPECT_FALSE(refusal({sign_of_life("7")}));
}

} // namespace overwatch
