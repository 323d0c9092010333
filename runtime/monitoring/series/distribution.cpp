#include "runtime/monitoring/series/distribution.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch {

namespace {

constexpr double relative_error = 0.02;
constexpr double growth = (1 + relative_error) / (1 - relative_error); // from one bound to the next
constexpr double nearest_to_zero = 1e-9;
constexpr double farthest_from_zero = 1e18;

const double log_growth = std::log(growth);
const int32_t first_step = static_cast<int32_t>(std::floor(std::log(nearest_to_zero) / log_growth));

// More samples than a bucket of time has are summed with a rounding error far below what is stored.
constexpr double rounding_slack = 1e-9;

} // namespace

int32_t bucket_of(double value) {
  auto size = std::abs(value);
  if (size < nearest_to_zero)
    return 0;
  auto step = static_cast<int32_t>(std::ceil(std::log(std::min(size, farthest_from_zero)) / log_growth));
  auto index = std::max(step - first_step, 1);
  return value < 0 ? -index : index;
}

double middle_of(int32_t bucket) {
  if (bucket == 0)
    return 0;
  auto size = 2 * std::exp((std::abs(bucket) + first_step) * log_growth) / (growth + 1);
  return bucket < 0 ? -size : size;
}

void distribution::add(double value) {
  min_ = count_ == 0 ? value : std::min(min_, value);
  max_ = count_ == 0 ? value : std::max(max_, value);
  sum_ += value;
  ++count_;
  auto index = bucket_of(value);
  auto at = std::lower_bound(buckets_.begin(), buckets_.end(), index,
                             [](const bucket& x, int32_t wanted) { return x.index < wanted; });
  if (at == buckets_.end() || at->index != index)
    at = buckets_.insert(at, {index, 0});
  ++at->count;
}

void distribution::add(const distribution& x) {
  if (x.count_ == 0)
    return;
  if (count_ == 0) {
    *this = x;
    return;
  }
  min_ = std::min(min_, x.min_);
  max_ = std::max(max_, x.max_);
  sum_ += x.sum_;
  count_ += x.count_;
  std::vector<bucket> all;
  all.reserve(buckets_.size() + x.buckets_.size());
  auto mine = buckets_.begin();
  for (const auto& other : x.buckets_) {
    for (; mine != buckets_.end() && mine->index < other.index; ++mine)
      all.push_back(*mine);
    all.push_back(other);
    if (mine != buckets_.end() && mine->index == other.index)
      all.back().count += mine++->count;
  }
  all.insert(all.end(), mine, buckets_.end());
  buckets_ = std::move(all);
}

double distribution::quantile(double share) const {
  auto rank = static_cast<uint64_t>(
    std::max(1.0, std::ceil(std::clamp(share, 0.0, 1.0) * static_cast<double>(count_) - rounding_slack)));
  if (rank <= 1)
    return min_;
  if (rank >= count_)
    return max_;
  uint64_t passed = 0;
  for (const auto& x : buckets_) {
    passed += x.count;
    if (passed >= rank)
      return std::clamp(middle_of(x.index), min_, max_);
  }
  return max_;
}

distribution distribution::of(double min, double mean, double max, std::vector<bucket> buckets) {
  distribution result;
  for (const auto& x : buckets)
    result.count_ += x.count;
  result.min_ = min;
  result.max_ = max;
  result.sum_ = mean * static_cast<double>(result.count_);
  result.buckets_ = std::move(buckets);
  return result;
}

} // namespace overwatch
