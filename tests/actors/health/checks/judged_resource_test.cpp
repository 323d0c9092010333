#include "actors/health/checks/judged_resource.hpp"

#include <gtest/gtest.h>

#include <limits>

namespace overwatch {

using namespace std::chrono_literals;

class JudgedResourceTest : public ::testing::Test {
protected:
  JudgedResourceTest() {
    resource_state identity;
    identity.resource_type = "filesystem";
    identity.resource_id = "/srv";
    resource = judged_resource{identity};
  }

  void take(const probe_finding& x) {
    time.now += 10s;
    time.steady += 10s;
    resource.take(x, rules, time, checks, successes);
  }

  static probe_finding refused() {
    return {"/srv", {{"up", 0, "bool", {}}, {"used_percent", std::nullopt, "%", {}}}, "connection refused"};
  }

  static probe_finding used(std::optional<double> percent) {
    return {"/srv", {{"used_percent", percent, "%", {}}}, {}, false};
  }
  static probe_finding unreadable() { return {"/srv", {}, "permission denied", true}; }

  limit_rules rules{{metric_rule{"used_percent", {comparison::above, 90, 95, std::nullopt, 0ms}, {}}}, {}, "UTC"};
  look_time time{timestamp{1'800'000'000s}, std::chrono::steady_clock::time_point{1h}};
  uint32_t checks = 1;
  uint32_t successes = 1;
  judged_resource resource;
};

TEST_F(JudgedResourceTest, OnlyConsecutiveFailuresCount) {
  checks = 5;
  for (const auto& bad : {refused(), used(99)}) {
    for (int round = 0; round < 2; ++round) {
      take(used(10));
      for (int i = 0; i < 4; ++i) {
        take(bad);
        EXPECT_EQ(resource.state().status, health_status::healthy);
        EXPECT_EQ(resource.state().problem, "");
      }
    }
    take(bad);
    EXPECT_EQ(resource.state().status, bad.problem.empty() ? health_status::critical : health_status::unhealthy);
  }
}

TEST_F(JudgedResourceTest, OnlyConsecutiveSuccessesEndAFailure) {
  successes = 3;
  take(used(10));
  EXPECT_EQ(resource.state().status, health_status::healthy) << "a new resource has nothing to recover from";
  for (const auto& bad : {refused(), used(99)}) {
    for (const auto& interruption : {bad, unreadable(), bad}) {
      take(interruption);
      for (int i = 0; i < 2; ++i) {
        take(used(10));
        EXPECT_EQ(resource.state().status, bad.problem.empty() ? health_status::critical : health_status::unhealthy);
      }
    }
    EXPECT_EQ(bad.problem.empty() ? resource.state().readings.front().note : resource.state().problem,
              "recovering: 2 of 3 consecutive good checks");
    take(used(10));
    EXPECT_EQ(resource.state().status, health_status::healthy);
  }
}

TEST_F(JudgedResourceTest, AnUndecidedCheckKeepsTheVerdict) {
  auto starting = used(20);
  starting.undecided = true;
  starting.problem = "it is starting";
  take(starting);
  EXPECT_FALSE(resource.known());
  EXPECT_EQ(resource.state(true).problem, "it is starting");
  take(used(10));
  take(starting);
  EXPECT_EQ(resource.state().status, health_status::healthy);
  EXPECT_EQ(resource.state().readings.front().value, 20);
  checks = 2;
  for (const auto& x : {refused(), starting, refused(), starting})
    take(x);
  EXPECT_EQ(resource.state().problem, "connection refused");
  resource = judged_resource{resource.state()}; // as after a restart
  starting.problem.clear();
  take(starting);
  EXPECT_EQ(resource.state().status, health_status::unhealthy);
  resource = {};
  take(starting);
  EXPECT_EQ(resource.state().status, health_status::healthy);
}

TEST_F(JudgedResourceTest, FailedCheckHasToLastAsLongAsUp) {
  rules = {{metric_rule{"up", {comparison::below, std::nullopt, 0.5, std::nullopt, 1min}, {}}}, {}, "UTC"};
  for (int i = 0; i < 6; ++i) {
    take(refused());
    EXPECT_EQ(resource.state().status, health_status::healthy);
  }
  take(refused());
  EXPECT_EQ(resource.state().problem, "connection refused");
}

TEST_F(JudgedResourceTest, KnownFailureNeedsNoNewConfirmation) {
  checks = 3;
  resource = judged_resource{{"", "filesystem", "/srv", "", health_status::unhealthy, {}, {}, "connection refused"}};
  take(refused());
  EXPECT_EQ(resource.state().status, health_status::unhealthy);
  metric_reading lost{"used_percent", std::nullopt, "%", health_status::no_data, {}, {}, ""};
  resource = judged_resource{{"", "filesystem", "/srv", "", health_status::no_data, {lost}, {}, ""}};
  take(used(99));
  EXPECT_EQ(resource.state().status, health_status::critical);
}

TEST_F(JudgedResourceTest, IsAsBadAsItsWorstReading) {
  auto x = used(92);
  x.values.push_back({"free_mb", 10, "MB", {}});
  take(x);
  auto state = resource.state();
  EXPECT_EQ(state.status, health_status::degraded);
  ASSERT_EQ(state.readings.size(), 2u);
  EXPECT_EQ(state.readings[0].limits.warning, 90);
  EXPECT_EQ(state.readings[1].status, health_status::healthy);
  EXPECT_EQ(state.checked_at, time.now);
}

TEST_F(JudgedResourceTest, WhatCouldNotBeAskedKeepsItsReadingsAndTheirTime) {
  take(used(92));
  auto measured = time.now;
  auto x = used(50);
  x.unchanged = true;
  take(x);
  auto state = resource.state();
  EXPECT_EQ(state.status, health_status::degraded);
  EXPECT_EQ(state.readings.at(0).value, 92);
  EXPECT_EQ(state.readings.at(0).time, measured);
  EXPECT_EQ(state.checked_at, time.now);
}

TEST_F(JudgedResourceTest, WrongAnswerIsUnhealthy) {
  auto x = used(50);
  x.problem = "it is read-only";
  take(x);
  EXPECT_EQ(resource.state().status, health_status::unhealthy);
  EXPECT_EQ(resource.state().problem, "it is read-only");
  take(used(50));
  EXPECT_EQ(resource.state().status, health_status::healthy);
  EXPECT_TRUE(resource.state().problem.empty());
}

TEST_F(JudgedResourceTest, WhatCannotBeReadKeepsItsStatusAndIsNoDataThen) {
  take(used(96));
  for (auto i = 0; i < 2; ++i) {
    take(unreadable());
    EXPECT_EQ(resource.state().status, health_status::critical);
    EXPECT_EQ(resource.state().problem, "") << "none yet";
    EXPECT_EQ(resource.state(true).problem, "permission denied");
    EXPECT_FALSE(resource.state().readings.at(0).value);
  }
  take(unreadable());
  EXPECT_EQ(resource.state().status, health_status::no_data);
  EXPECT_EQ(resource.state().readings.at(0).note, "permission denied");
  take(used(92));
  EXPECT_EQ(resource.state().status, health_status::critical) << "85.5 clears it";
}

TEST_F(JudgedResourceTest, WhatDoesNotAnswerIsOneProblem) {
  take(used(92));
  for (auto i = 0; i < 10; ++i)
    resource.miss("no answer for 6 s", true, time);
  EXPECT_EQ(resource.state().status, health_status::unhealthy);
  EXPECT_EQ(resource.state().problem, "no answer for 6 s");
  EXPECT_EQ(resource.state().readings.at(0).status, health_status::degraded) << "nothing says that it is over";
  EXPECT_FALSE(resource.state().readings.at(0).value);
}

TEST_F(JudgedResourceTest, NothingIsSaidBeforeEverythingIsKnown) {
  auto x = used(50);
  x.values.push_back({"busy_percent", std::nullopt, "%", "needs two looks"});
  take(x);
  EXPECT_FALSE(resource.known());
  EXPECT_EQ(resource.state().readings.size(), 1u);
  EXPECT_EQ(resource.state(true).readings.at(1).status, health_status::no_data);
  x.values[1].number = 3;
  take(x);
  EXPECT_TRUE(resource.known());
  EXPECT_EQ(resource.state().status, health_status::healthy);
}

TEST_F(JudgedResourceTest, MetricThatIsNotNamedAnyMoreIsForgottenUnlessSomethingIsWrong) {
  auto x = used(92);
  x.values.push_back({"free_mb", 10, "MB", {}});
  take(x);
  take({"/srv", {{"free_mb", 10, "MB", {}}}, "half of it is missing", false});
  EXPECT_EQ(resource.state().readings.size(), 2u);
  take({"/srv", {{"free_mb", 10, "MB", {}}}, {}, false});
  EXPECT_EQ(resource.state().readings.size(), 1u);
}

TEST_F(JudgedResourceTest, WhatIsNoNumberWasMissed) {
  take(used(std::numeric_limits<double>::quiet_NaN()));
  EXPECT_FALSE(resource.known());
  take(used(std::numeric_limits<double>::infinity()));
  EXPECT_FALSE(resource.state(true).readings.at(0).value);
}

TEST_F(JudgedResourceTest, MetricsAreBounded) {
  probe_finding x{"/srv", {}, {}, false};
  for (size_t i = 0; i < max_metrics_of_resource + 5; ++i)
    x.values.push_back({"m" + std::to_string(i), 1, {}, {}});
  take(x);
  EXPECT_EQ(resource.state().readings.size(), max_metrics_of_resource);
}

TEST_F(JudgedResourceTest, GoesOnFromWhatWasReported) {
  take(used(92));
  judged_resource other{resource.state()};
  EXPECT_TRUE(other.known());
  other.take(used(85), rules, time);
  EXPECT_EQ(other.state().status, health_status::degraded) << "81 clears it";
}

} // namespace overwatch
