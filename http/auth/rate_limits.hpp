#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <unordered_map>

namespace overwatch::http {

/// A token bucket for each of many: it holds the requests of a minute, and fills up evenly. Thread-safe.
class rate_limits {
public:
  using clock = std::chrono::steady_clock;

  /// Those who are known at once. Who comes when as many are under way shares one bucket with all others.
  static constexpr size_t max_buckets = 100'000;

  struct result {
    bool allowed = true;
    uint32_t remaining = 0;       ///< that may come at once
    uint32_t seconds_to_next = 0; ///< until one may come
    uint32_t seconds_to_full = 0; ///< until all may
  };

  /// Takes one of `per_minute` requests, at least 1.
  result take(const std::string& who, uint32_t per_minute, clock::time_point now = clock::now());

private:
  struct bucket {
    double used = 0;
    clock::time_point at; // when `used` was right
    double per_second = 0;
  };

  bucket& find(const std::string& who, clock::time_point now);

  std::mutex mutex_;
  std::unordered_map<std::string, bucket> buckets_;
  clock::time_point swept_;
};

} // namespace overwatch::http
