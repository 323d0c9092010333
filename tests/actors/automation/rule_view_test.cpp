#include "actors/automation/rule_view.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

class RuleViewTest : public ::testing::Test {
protected:
  double failures() { return view.show(now).stats.at("failed_last_minute"); }

  timestamp now{1'800'000'000s};
  rule_view view{"here", now};
};

TEST_F(RuleViewTest, GatesAreShownUntilTheyAreRemoved) {
  gate_record closed;
  closed.open = false;
  view.set_gate("deploy", closed);
  EXPECT_FALSE(view.show(now).gates.at("deploy"));
  view.set_gate("deploy", std::nullopt);
  EXPECT_TRUE(view.show(now).gates.empty());
}

TEST_F(RuleViewTest, FailuresOfTheLastMinuteMayComeInAnyOrder) {
  now += 100s;
  for (auto ago : {10s, 30s, 90s, 20s})
    view.count_failure(now - ago, now);
  EXPECT_EQ(failures(), 3);
  now += 35s;
  EXPECT_EQ(failures(), 2);
}

TEST_F(RuleViewTest, StatsAreNewForASecond) {
  EXPECT_FALSE(view.has_new_stats(now));
  stats_reply x;
  x.submitted = 7;
  x.counts = {{"noop", task_status::queued, priority::normal, 3},
              {"noop", task_status::retrying, priority::low, 2},
              {"noop", task_status::pending, priority::low, 1}};
  view.set_stats(x, now);
  EXPECT_TRUE(view.has_new_stats(now + 999ms));
  EXPECT_FALSE(view.has_new_stats(now + 1s));
  EXPECT_FALSE(view.has_new_stats(now - 1s)) << "the clock went back";
  auto stats = view.show(now).stats;
  EXPECT_EQ(stats.at("submitted"), 7);
  EXPECT_EQ(stats.at("queue_depth"), 3);
  EXPECT_EQ(stats.at("pending"), 3);
  EXPECT_EQ(stats.at("running"), 0);
}

TEST_F(RuleViewTest, UptimeKeepsOverAStepOfTheClock) {
  now += 90s;
  view.count_failure(now, now);
  view.follow_clock({now, now + 24h});
  now += 24h;
  EXPECT_EQ(view.show(now).uptime, 90s);
  EXPECT_EQ(failures(), 0) << "nobody knows when they were";
}

} // namespace overwatch::test
