#include "actors/health/alerts/flapping.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch {

constexpr timestamp flapping_begins{1'700'000'000s};

TEST(FlappingTest, NewerChangesWeighMore) {
  EXPECT_DOUBLE_EQ(percent_of_changes({1, false, {}}), 100 * 1.18 / 20);
  EXPECT_DOUBLE_EQ(percent_of_changes({1U << 19, false, {}}), 100 * 0.8 / 20);
}

TEST(FlappingTest, BeginsAboveThirtyAndEndsBelowTwentyFivePercent) {
  flap_memory x;
  auto now = flapping_begins;
  for (int change = 1; change <= 6; ++change, now += 10s) {
    EXPECT_FALSE(x.flaps) << "before change " << change;
    count_looks(x, true, 10s, now);
  }
  EXPECT_TRUE(x.flaps);
  EXPECT_GT(percent_of_changes(x), 30);
  auto steady = 0;
  for (; x.flaps && steady < 100; ++steady, now += 10s)
    count_looks(x, false, 10s, now);
  EXPECT_LT(percent_of_changes(x), 25);
  EXPECT_GT(steady, 14) << "the first changes have to be forgotten";
}

TEST(FlappingTest, LooksThatNobodyReportsAreCountedByTheirTime) {
  flap_memory x;
  auto now = flapping_begins;
  for (int change = 0; change < 20; ++change, now += 100s)
    count_looks(x, true, 10s, now);
  EXPECT_FALSE(x.flaps) << "one of ten looks finds a change";
  EXPECT_EQ(x.changes, 1U | 1U << 10);
  count_looks(x, false, 10s, now + 1h);
  EXPECT_EQ(x.changes, 0u);
}

} // namespace overwatch
