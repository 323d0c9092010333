#pragma once

#include "http/transport/connection_thread.hpp"

#include <map>
#include <utility>

namespace overwatch::http {

/// The thread of connections in a test: its time passes when the test says so.
class played_thread : public connection_thread {
public:
  clock::time_point now() const override { return now_; }
  bool is_current() const override { return here; }
  void post(std::function<void()> then, milliseconds delay) override { calls_.emplace(now_ + delay, std::move(then)); }

  /// Does all that is due.
  void settle() { advance(milliseconds{0}); }

  void advance(milliseconds x) {
    auto until = now_ + x;
    while (!calls_.empty() && calls_.begin()->first <= until) {
      auto first = calls_.extract(calls_.begin());
      now_ = std::max(now_, first.key());
      first.mapped()();
    }
    now_ = until;
  }

  bool here = true; ///< whether the test plays this thread, or another one

private:
  clock::time_point now_{std::chrono::hours{1}};
  std::multimap<clock::time_point, std::function<void()>> calls_;
};

} // namespace overwatch::http
