#include "runtime/monitoring/series/forecast.hpp"

#include "tests/monitoring/series/values.hpp"

#include <gtest/gtest.h>

#include <functional>

namespace overwatch::test {

namespace {

// Six hours, a value each 5 minutes; `f` gets the hour.
std::vector<trend_value> went(const std::function<double(double)>& f) {
  std::vector<trend_value> result;
  for (int i = 0; i < 72; ++i)
    result.push_back({start + minutes{5 * i}, f(i / 12.0)});
  return result;
}

std::optional<double> hours_left(const std::vector<trend_value>& values, const char* metric = "used_percent",
                                 const char* unit = "%") {
  auto end = forecast_end(metric, unit, values);
  if (!end)
    return std::nullopt;
  return std::chrono::duration<double>(*end - values.back().time).count() / 3600;
}

} // namespace

TEST(ForecastTest, GoesOnAsItWent) {
  auto left = hours_left(went([](double hour) { return 85 + hour; }));
  ASSERT_TRUE(left);
  EXPECT_NEAR(*left, 9, 0.1);
  auto free = hours_left(went([](double hour) { return 5000 - 500 * hour; }), "free_mb", "MB");
  ASSERT_TRUE(free);
  EXPECT_NEAR(*free, 4.1, 0.1);
}

TEST(ForecastTest, OneCleanUpOrJumpDoesNotFoolIt) {
  auto cleaned = hours_left(went([](double hour) { return 84 + 2 * hour - (hour > 3 ? 4 : 0); }));
  ASSERT_TRUE(cleaned);
  EXPECT_NEAR(*cleaned, 4, 0.5);
  EXPECT_FALSE(hours_left(went([](double hour) { return hour > 3 ? 93 : 85; })));
}

TEST(ForecastTest, NoiseIsNoGrowth) {
  busy_machine machine;
  EXPECT_FALSE(hours_left(went(
    [&](double hour) { return 90 + machine.cpu_percent(start + seconds{static_cast<int64_t>(hour * 3600)}) / 50; })));
  EXPECT_FALSE(hours_left(went([](double) { return 95; })));
  EXPECT_FALSE(hours_left(went([](double hour) { return 95 - hour; })));
}

TEST(ForecastTest, SaysNothingWhileThereIsRoom) {
  EXPECT_FALSE(hours_left(went([](double hour) { return 30 + 5 * hour; })));
  EXPECT_FALSE(hours_left(went([](double hour) { return 500'000 - 50'000 * hour; }), "free_mb", "MB"));
}

TEST(ForecastTest, SaysNothingOfWhatIsFarAwayOrHardlyKnown) {
  EXPECT_FALSE(hours_left(went([](double hour) { return 85 + 0.01 * hour; })));
  auto values = went([](double hour) { return 85 + hour; });
  values.resize(30); // two and a half hours
  EXPECT_FALSE(hours_left(values));
  EXPECT_FALSE(hours_left({}));
}

TEST(ForecastTest, ABusyProcessorIsNotFull) {
  EXPECT_FALSE(hours_left(went([](double hour) { return 85 + hour; }), "cpu_percent"));
  EXPECT_FALSE(has_end("memory_pressure_percent", "%"));
  EXPECT_TRUE(has_end("memory_percent", "%"));
  EXPECT_TRUE(has_end("inodes_percent", "%"));
  EXPECT_FALSE(has_end("free_slots", ""));
}

} // namespace overwatch::test
