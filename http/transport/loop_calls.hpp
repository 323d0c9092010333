#pragma once

#include "http/transport/connection_thread.hpp"
#include "http/transport/mailbox.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <thread>

namespace overwatch::http {

/// What the thread of connections is asked to do, at once and later.
class loop_calls : public connection_thread, public std::enable_shared_from_this<loop_calls> {
public:
  explicit loop_calls(std::shared_ptr<mailbox> letters) : letters_{std::move(letters)} {}

  clock::time_point now() const override { return clock::now(); }
  bool is_current() const override { return thread_.load() == std::this_thread::get_id(); }
  void post(std::function<void()> then, milliseconds delay) override;

  /// By the thread, before all else.
  void begin() { thread_ = std::this_thread::get_id(); }

  /// Of the thread: takes a call that is due; empty: none is.
  std::function<void()> take_due();

  /// Of the thread: when the next one is due; the latest time there is when none waits.
  clock::time_point next() const { return later_.empty() ? clock::time_point::max() : later_.begin()->first; }

  /// Of the thread: drops those that wait.
  void clear() { std::multimap<clock::time_point, std::function<void()>>{}.swap(later_); }

private:
  const std::shared_ptr<mailbox> letters_;
  std::atomic<std::thread::id> thread_{};
  std::multimap<clock::time_point, std::function<void()>> later_; // of the thread
};

} // namespace overwatch::http
