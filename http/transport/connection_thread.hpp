#pragma once

#include "messages/time.hpp"

#include <chrono>
#include <functional>

namespace overwatch::http {

/// The thread that serves all waiting clients, for who has something to do there. Thread-safe. What nobody takes any
/// more, because the server has stopped, is dropped.
class connection_thread {
public:
  using clock = std::chrono::steady_clock;

  virtual ~connection_thread() = default;

  virtual clock::time_point now() const = 0;

  /// Whether it is the one that asks.
  virtual bool is_current() const = 0;

  /// Calls `then` on it after `delay`, exact to the millisecond; never before this returns.
  virtual void post(std::function<void()> then, milliseconds delay = {}) = 0;
};

} // namespace overwatch::http
