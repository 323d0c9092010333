#include "runtime/monitoring/series/resolution.hpp"

#include "tests/monitoring/series/values.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

int64_t ms(timestamp x) { return std::chrono::duration_cast<milliseconds>(x.time_since_epoch()).count(); }

// Two years of history that ends at `start`.
std::optional<resolution> choose(timestamp from, timestamp to, milliseconds step) {
  return choose_resolution(request_for(from, to, step),
                           {ms(start - hours{48}), ms(start - hours{24 * 30}), ms(start - hours{24 * 730})});
}

} // namespace

TEST(ResolutionTest, TakesTheFinestThatReachesBack) {
  EXPECT_EQ(choose(start - hours{5}, start, {})->level, 0u);
  EXPECT_EQ(choose(start - hours{5}, start, {})->step_ms, 10'000);
  EXPECT_EQ(choose(start - hours{60}, start, {})->level, 1u);
  EXPECT_EQ(choose(start - hours{24 * 40}, start, {})->level, 2u);
}

TEST(ResolutionTest, KeepsAStepThatIsPossible) {
  EXPECT_EQ(choose(start - hours{5}, start, minutes{1})->step_ms, 60'000);
  EXPECT_EQ(choose(start - hours{5}, start, minutes{7})->step_ms, 420'000);
  auto hourly = choose(start - hours{48}, start, hours{1});
  EXPECT_EQ(hourly->step_ms, 3'600'000);
  EXPECT_EQ(hourly->level, 2u) << "less to read";
}

TEST(ResolutionTest, NeverGivesTooManyPoints) {
  for (auto range : {hours{1}, hours{47}, hours{24 * 29}, hours{24 * 700}, hours{24 * 9000}})
    for (milliseconds step : {milliseconds{0}, milliseconds{1}, milliseconds{9'999}, milliseconds{3'600'001}}) {
      auto chosen = choose(start - range - seconds{3}, start + seconds{1}, step);
      ASSERT_TRUE(chosen);
      auto width = series_levels[chosen->level].width.count();
      EXPECT_EQ(chosen->step_ms % width, 0);
      EXPECT_GE(chosen->step_ms, step.count());
      auto points = chosen->last * width / chosen->step_ms - chosen->first * width / chosen->step_ms + 1;
      EXPECT_LE(points, static_cast<int64_t>(max_series_points));
    }
}

TEST(ResolutionTest, NothingIsNothing) {
  EXPECT_FALSE(choose(start, start, {}));
  EXPECT_FALSE(choose(start, start - hours{1}, {}));
  EXPECT_FALSE(choose(start - hours{24 * 900}, start - hours{24 * 800}, {}));
  EXPECT_FALSE(choose_resolution(request_for(start, start + hours{1}), {}));
}

} // namespace overwatch::test
