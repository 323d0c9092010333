#include "messages/time.hpp"

#include <gtest/gtest.h>

namespace overwatch {

namespace {

TEST(SaturatedEndTest, AddsOrdinaryDurationsAndStopsAtTheEndsOfTime) {
  const timestamp start{std::chrono::seconds{1'800'000'000}};
  EXPECT_EQ(saturated_end(start, milliseconds{1'500}), start + milliseconds{1'500});
  EXPECT_EQ(saturated_end(start, milliseconds{-1}), start - milliseconds{1});
  EXPECT_EQ(saturated_end(start, milliseconds::max()), std::chrono::floor<milliseconds>(latest_time));
  EXPECT_EQ(saturated_end(start, milliseconds::min()), earliest_time);
  EXPECT_EQ(saturated_end(timestamp::max(), milliseconds::max()), latest_time);
}

} // namespace

} // namespace overwatch
