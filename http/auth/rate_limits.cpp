#include "http/auth/rate_limits.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch::http {

namespace {

double seconds_between(rate_limits::clock::time_point from, rate_limits::clock::time_point to) {
  return std::chrono::duration<double>(to - from).count();
}

uint32_t whole_seconds(double x) { return static_cast<uint32_t>(std::ceil(std::max(x, 0.0))); }

} // namespace

rate_limits::result rate_limits::take(const std::string& who, uint32_t per_minute, clock::time_point now) {
  std::lock_guard lock{mutex_};
  auto& x = find(who, now);
  double capacity = std::max(per_minute, 1u);
  x.per_second = capacity / 60;
  x.used = std::max(0.0, x.used - seconds_between(x.at, now) * x.per_second);
  x.at = now;
  result out;
  out.allowed = x.used + 1 <= capacity;
  if (out.allowed)
    x.used += 1;
  out.remaining = static_cast<uint32_t>(std::max(capacity - x.used, 0.0));
  out.seconds_to_next = whole_seconds((x.used + 1 - capacity) / x.per_second);
  out.seconds_to_full = whole_seconds(x.used / x.per_second);
  return out;
}

rate_limits::bucket& rate_limits::find(const std::string& who, clock::time_point now) {
  if (auto found = buckets_.find(who); found != buckets_.end())
    return found->second;
  if (buckets_.size() >= max_buckets && now - swept_ >= std::chrono::seconds{1}) {
    swept_ = now;
    for (auto i = buckets_.begin(); i != buckets_.end();) {
      const auto& x = i->second;
      i = x.used <= seconds_between(x.at, now) * x.per_second ? buckets_.erase(i) : std::next(i);
    }
  }
  auto& out = buckets_[buckets_.size() >= max_buckets ? std::string{} : who];
  if (out.per_second == 0)
    out.at = now;
  return out;
}

} // namespace overwatch::http
