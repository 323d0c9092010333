#pragma once

#include "messages/task.hpp"

#include <algorithm>
#include <vector>

namespace overwatch {

/// The starts of one rate key.
///
/// `full_at` is a token bucket as one number (the generic cell rate algorithm, ITU-T I.371): the time at which it will
/// be full again. Alone it allows almost twice the limit within one period, so since `ordering_format` a sliding window
/// counts the starts as well. A bucket whose times have passed is full, so it need not be kept.
struct rate_bucket {
  /// Starts that count until the same time. Merging them bounds the window at about `slices` entries for any limit, and
  /// delays a start by at most one slice of the period.
  struct starts {
    timestamp until;
    uint32_t count = 0;
  };
  static constexpr int slices = 64;

  timestamp full_at;
  std::vector<starts> window{}; ///< oldest first

  /// Between two tokens.
  static std::chrono::microseconds interval(const rate_limit& x) {
    return std::max(std::chrono::microseconds{1}, std::chrono::microseconds{x.per} / x.limit);
  }

  /// When the next start is allowed; not after `now`: at once.
  timestamp next_start(const rate_limit& x) const {
    auto next = full_at - interval(x) * (x.limit - 1);
    uint64_t count = 0;
    for (auto i = window.rbegin(); i != window.rend(); ++i)
      if ((count += i->count) >= x.limit)
        return std::max(next, i->until);
    return next;
  }

  /// From then on it limits nothing.
  timestamp expires_at() const { return window.empty() ? full_at : std::max(full_at, window.back().until); }

  /// Tokens that are there at `now`.
  uint32_t tokens(const rate_limit& x, timestamp now) const {
    if (full_at <= now)
      return x.limit;
    auto missing = (full_at - now + interval(x) - std::chrono::microseconds{1}) / interval(x);
    return missing >= x.limit ? 0 : x.limit - static_cast<uint32_t>(missing);
  }

  void take(const rate_limit& x, timestamp now) { full_at = std::max(full_at, now) + interval(x); }

  void add_start(const rate_limit& x, timestamp now) {
    window.erase(window.begin(),
                 std::find_if(window.begin(), window.end(), [now](const auto& y) { return y.until > now; }));
    auto slice = std::max(std::chrono::microseconds{1}, std::chrono::microseconds{x.per} / slices);
    auto until = now + x.per;
    if (window.empty() || until.time_since_epoch() / slice > window.back().until.time_since_epoch() / slice)
      window.push_back({until, 0});
    window.back().until = std::max(window.back().until, until);
    ++window.back().count;
  }
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, rate_bucket::starts& x) {
  return f(x.until, x.count);
}

/// An empty window is left out, so that replicas of older programs store the same bytes.
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, rate_bucket& x) {
  auto done = f(x.full_at);
  return Inspector::reads_state && x.window.empty() ? done : f(x.window);
}

} // namespace overwatch
