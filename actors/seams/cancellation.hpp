#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/task.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>

namespace overwatch {

/// Tells a handler on another thread to stop, and why. Shared between a pool and the handler of one
/// attempt: the one mutable thing that crosses a thread here, because a blocking handler has no mailbox.
class cancellation {
public:
  /// `shutdown`: it goes back to the queue; `stale`: the task went on without it, its outcome is not wanted; `gate`:
  /// one has closed, and only an attempt that has not begun goes back.
  enum class cause : uint8_t { none, cancelled, timeout, deadline, shutdown, stale, gate };

  /// Only the first call counts.
  void request(cause why);

  cause requested() const { return cause_.load(std::memory_order_acquire); }

  /// Sleeps; true when stopping was asked for before `duration` passed.
  bool wait_for(milliseconds duration);

  /// A file descriptor that becomes readable when stopping is asked for: for poll loops. Made by the first
  /// call; throws std::system_error when there is none left.
  int fd();

  /// The attempt may go on for so long from now, unless this is called again. Never called: as long as it takes.
  void let_run_for(std::chrono::nanoseconds duration);

  /// A timer that becomes readable when that time is over; -1 when there is no limit. Counts while this process stands
  /// still and while the machine sleeps. Made by the first call; throws std::system_error when there is no descriptor.
  int lease_fd();

private:
  std::atomic<cause> cause_{cause::none};
  std::mutex mutex_;
  std::condition_variable changed_;
  owned_fd event_fd_;
  std::optional<std::chrono::steady_clock::time_point> runs_until_;
  owned_fd lease_fd_;
};

} // namespace overwatch
