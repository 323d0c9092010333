#pragma once

#include <cstdint>
#include <vector>

namespace overwatch {

/// How values are spread: their number, the least, the greatest, the sum, and counts in buckets whose bounds grow by a
/// factor, so that a percentile is at most 2 % off. Two of them add up to what all values together would give.
class distribution {
public:
  /// Buckets of positive values count up from 1, those of negative ones down from -1. 0 has what is nearer to zero than
  /// 1e-9; beyond 1e18 all is one bucket.
  struct bucket {
    int32_t index = 0;
    uint64_t count = 0;
  };

  /// `value` is finite.
  void add(double value);
  void add(const distribution& x);

  uint64_t count() const { return count_; }
  double min() const { return min_; }
  double max() const { return max_; }
  double mean() const { return count_ == 0 ? 0 : sum_ / static_cast<double>(count_); }
  const std::vector<bucket>& buckets() const { return buckets_; }

  /// The value at or below which a `share` (0 to 1) of all values lies.
  double quantile(double share) const;

  /// Of values that were stored: the buckets are in order.
  static distribution of(double min, double mean, double max, std::vector<bucket> buckets);

private:
  uint64_t count_ = 0;
  double min_ = 0;
  double max_ = 0;
  double sum_ = 0;
  std::vector<bucket> buckets_;
};

int32_t bucket_of(double value);

/// The value that stands for a bucket: at most 2 % away from all that are in it.
double middle_of(int32_t bucket);

} // namespace overwatch
