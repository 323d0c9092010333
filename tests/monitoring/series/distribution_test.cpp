#include "runtime/monitoring/series/distribution.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <cmath>
#include <random>

using namespace overwatch;

namespace {

double exact(std::vector<double> values, double share) {
  std::sort(values.begin(), values.end());
  auto rank = std::ceil(share * static_cast<double>(values.size()) - 1e-9);
  return values[static_cast<size_t>(std::max(rank, 1.0)) - 1];
}

// Values of all sizes, negative ones and zeros among them.
std::vector<double> any_values(uint64_t seed, size_t count) {
  std::mt19937_64 random{seed};
  std::uniform_real_distribution<> exponent{-6, 9};
  std::vector<double> result;
  auto signs = random() % 3; // positive, negative, both
  while (result.size() < count) {
    auto size = random() % 10 == 0 ? 0.0 : std::pow(10.0, exponent(random));
    result.push_back(signs == 1 || (signs == 2 && random() % 2 == 0) ? -size : size);
  }
  return result;
}

distribution of(const std::vector<double>& values) {
  distribution result;
  for (auto x : values)
    result.add(x);
  return result;
}

} // namespace

TEST(DistributionTest, PercentilesAreAtMostTwoPercentOff) {
  EXPECT_TRUE(rc::check([](uint64_t seed) {
    auto values = any_values(seed, *rc::gen::inRange<size_t>(1, 400));
    auto x = of(values);
    for (auto share : {0.01, 0.25, 0.5, 0.9, 0.95, 0.99, 1.0}) {
      auto right = exact(values, share);
      RC_ASSERT(std::abs(x.quantile(share) - right) <= 0.0201 * std::abs(right));
    }
  }));
}

TEST(DistributionTest, PartsAddUpToTheWhole) {
  EXPECT_TRUE(rc::check([](uint64_t seed) {
    auto values = any_values(seed, *rc::gen::inRange<size_t>(2, 400));
    auto whole = of(values);
    distribution sum;
    for (size_t begin = 0; begin < values.size();) {
      auto end = std::min(values.size(), begin + *rc::gen::inRange<size_t>(1, 100));
      sum.add(
        of({values.begin() + static_cast<std::ptrdiff_t>(begin), values.begin() + static_cast<std::ptrdiff_t>(end)}));
      begin = end;
    }
    RC_ASSERT(sum.count() == whole.count());
    RC_ASSERT(sum.min() == whole.min());
    RC_ASSERT(sum.max() == whole.max());
    RC_ASSERT(std::abs(sum.mean() - whole.mean()) <= 1e-9 * std::max(std::abs(whole.min()), std::abs(whole.max())));
    for (auto share : {0.1, 0.5, 0.99})
      RC_ASSERT(sum.quantile(share) == whole.quantile(share));
  }));
}

TEST(DistributionTest, OneValueIsEveryPercentile) {
  distribution x;
  x.add(73.25);
  for (auto share : {0.0, 0.5, 1.0})
    EXPECT_EQ(x.quantile(share), 73.25);
  EXPECT_EQ(x.mean(), 73.25);
}

TEST(DistributionTest, ExtremeValuesHaveABucket) {
  for (double x : {1e-300, 1e-12, 1e18, 1e300, -1e300})
    EXPECT_TRUE(std::isfinite(middle_of(bucket_of(x)))) << x;
  EXPECT_EQ(bucket_of(1e-12), 0);
  EXPECT_EQ(bucket_of(5), -bucket_of(-5));
}
