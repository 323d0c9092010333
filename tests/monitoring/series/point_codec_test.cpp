#include "runtime/monitoring/series/point_codec.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <cmath>
#include <random>

using namespace overwatch;

namespace {

std::vector<point> random_points(uint64_t seed, size_t count) {
  std::mt19937_64 random{seed};
  std::normal_distribution<> noise{0, 1 + static_cast<double>(random() % 5)};
  std::vector<point> result;
  int64_t slot = 170'000'000;
  auto most = 1 + random() % 40;
  for (size_t i = 0; i < count; ++i) {
    slot += random() % 8 == 0 ? static_cast<int64_t>(random() % 1000) + 1 : 1;
    point x{slot, {}};
    for (auto n = 1 + random() % most; n > 0; --n)
      x.values.add(random() % 9 == 0 ? 0 : std::exp(noise(random)) * (random() % 7 == 0 ? -1 : 1));
    result.push_back(std::move(x));
  }
  return result;
}

} // namespace

TEST(PointCodecTest, GivesBackWhatItGot) {
  EXPECT_TRUE(rc::check([](uint64_t seed) {
    auto points = random_points(seed, *rc::gen::inRange<size_t>(1, 100));
    std::vector<point> back;
    RC_ASSERT(decode_points(encode_points(points, SIZE_MAX), back));
    RC_ASSERT(back.size() == points.size());
    for (size_t i = 0; i < points.size(); ++i) {
      const auto& x = points[i].values;
      const auto& y = back[i].values;
      RC_ASSERT(back[i].slot == points[i].slot);
      RC_ASSERT(y.count() == x.count());
      auto close = [](double a, double b) { return std::abs(a - b) <= 1e-4 * std::abs(a); };
      RC_ASSERT(close(x.min(), y.min()));
      RC_ASSERT(close(x.max(), y.max()));
      RC_ASSERT(std::abs(x.mean() - y.mean()) <= 1e-4 * std::max(std::abs(x.min()), std::abs(x.max())));
      for (auto share : {0.5, 0.95})
        RC_ASSERT(std::abs(x.quantile(share) - y.quantile(share)) <= 0.045 * std::abs(x.quantile(share)));
    }
  }));
}

TEST(PointCodecTest, StoringAgainChangesNothing) {
  auto bytes = encode_points(random_points(7, 200), SIZE_MAX);
  std::vector<point> once;
  ASSERT_TRUE(decode_points(bytes, once));
  auto again = encode_points(once, SIZE_MAX);
  std::vector<point> twice;
  ASSERT_TRUE(decode_points(again, twice));
  ASSERT_EQ(once.size(), twice.size());
  for (size_t i = 0; i < once.size(); ++i) {
    EXPECT_EQ(once[i].values.min(), twice[i].values.min());
    EXPECT_EQ(once[i].values.mean(), twice[i].values.mean());
    EXPECT_EQ(once[i].values.quantile(0.5), twice[i].values.quantile(0.5));
  }
}

TEST(PointCodecTest, KeepsToItsLimitWithCoarserPercentiles) {
  auto points = random_points(3, 300);
  auto whole = encode_points(points, SIZE_MAX);
  auto less = encode_points(points, whole.size() * 9 / 10);
  EXPECT_LE(less.size(), whole.size() * 9 / 10);
  std::vector<point> back;
  ASSERT_TRUE(decode_points(less, back));
  ASSERT_EQ(back.size(), points.size());
  for (size_t i = 0; i < points.size(); ++i) {
    EXPECT_EQ(back[i].values.count(), points[i].values.count());
    EXPECT_NEAR(back[i].values.max(), points[i].values.max(), 1e-4 * std::abs(points[i].values.max()));
  }
}

TEST(PointCodecTest, AnyBytesEnd) {
  EXPECT_TRUE(rc::check([](uint64_t seed) {
    auto bytes = encode_points(random_points(seed, 20), SIZE_MAX);
    std::mt19937_64 random{seed};
    for (int i = 0; i < 5; ++i)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    std::vector<point> back;
    if (!decode_points(bytes, back)) // most of them are numbers still, and some contradict each other
      RC_ASSERT(back.size() < 1'000'000);
  }));
}

TEST(PointCodecTest, ShortenedValuesReadWell) {
  for (double x : {73.3, 12.0, 0.1, 1234.0, 99.99, 1e-7, -4.5, 0.0})
    EXPECT_EQ(shortened(x), x);
  EXPECT_EQ(shortened(73.299999237), 73.3);
  EXPECT_NEAR(shortened(12345.678), 12345.678, 0.5);
}
