#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace overwatch {

/// Blocks the thread until that time. Returns false as soon as a stop is requested.
inline bool wait_unless_stopped(const std::stop_token& stop, std::chrono::steady_clock::time_point end) {
  std::mutex unshared;
  std::unique_lock lock{unshared};
  std::condition_variable_any{}.wait_until(lock, stop, end, [] { return false; });
  return !stop.stop_requested();
}

} // namespace overwatch
