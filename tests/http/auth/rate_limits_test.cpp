#include "http/auth/rate_limits.hpp"

#include <gtest/gtest.h>

using namespace overwatch::http;

namespace {

using std::chrono::seconds;

const rate_limits::clock::time_point start{seconds{1'000}};

} // namespace

TEST(RateLimitsTest, AMinuteOfRequestsMayComeAtOnceAndThenEvenly) {
  rate_limits limits;
  for (uint32_t left = 60; left-- > 0;) {
    auto state = limits.take("a", 60, start);
    EXPECT_TRUE(state.allowed);
    EXPECT_EQ(state.remaining, left);
  }
  auto refused = limits.take("a", 60, start);
  EXPECT_FALSE(refused.allowed);
  EXPECT_EQ(refused.seconds_to_next, 1u);
  EXPECT_EQ(refused.seconds_to_full, 60u);
  EXPECT_TRUE(limits.take("b", 60, start).allowed);
  EXPECT_TRUE(limits.take("a", 60, start + seconds{1}).allowed);
  EXPECT_FALSE(limits.take("a", 60, start + seconds{1}).allowed);
}

TEST(RateLimitsTest, WhoComesWhenTooManyAreThereSharesABucketUntilSomeAreDone) {
  rate_limits limits;
  for (size_t i = 0; i < rate_limits::max_buckets; ++i)
    limits.take(std::to_string(i), 1, start);
  EXPECT_TRUE(limits.take("x", 1, start).allowed);
  EXPECT_FALSE(limits.take("y", 1, start).allowed);
  EXPECT_TRUE(limits.take("z", 1, start + seconds{61}).allowed);
  EXPECT_TRUE(limits.take("y", 1, start + seconds{61}).allowed);
}
