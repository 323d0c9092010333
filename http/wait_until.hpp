#pragma once

#include <chrono>
#include <thread>

namespace overwatch::http {

/// Polls `condition` until it holds; false if it still does not after `limit`. Blocks: only for handlers that run on
/// `civetweb_workers`, never on the connection loop or in an actor.
template <class Condition>
bool wait_until(std::chrono::milliseconds limit, Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= deadline)
      return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
  return true;
}

} // namespace overwatch::http
