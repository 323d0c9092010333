#pragma once

#include "config/fs/owned_fd.hpp"

#include <sys/eventfd.h>

#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace overwatch::http {

/// What other threads want a thread to do that waits for file descriptors. Thread-safe; held by shared pointers.
class mailbox : public std::enable_shared_from_this<mailbox> {
public:
  using call = std::function<void()>;

  /// While it lives, what its thread puts wakes up nobody; at its end whoever has got something is woken up once. For
  /// many calls in a row: the first one would wake up a thread that then waits for the lock at each of the others.
  class delivery {
  public:
    delivery() : outer_{std::exchange(current_, this)} {}
    ~delivery() {
      current_ = outer_;
      for (const auto& x : filled_)
        x->tell();
    }
    delivery(const delivery&) = delete;
    delivery& operator=(const delivery&) = delete;

  private:
    friend class mailbox;
    static inline thread_local delivery* current_ = nullptr;
    delivery* outer_;
    std::vector<std::shared_ptr<mailbox>> filled_;
  };

  mailbox() : wake_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {}

  /// Can be read while there are calls.
  int fd() const { return wake_.get(); }

  /// Drops `x` when nobody will take it any more.
  void put(call x) {
    std::lock_guard lock{mutex_};
    if (closed_)
      return;
    calls_.push_back(std::move(x));
    if (told_)
      return;
    if (auto* later = delivery::current_; later == nullptr)
      wake_up();
    else if (later->filled_.empty() || later->filled_.back().get() != this)
      later->filled_.push_back(shared_from_this());
  }

  std::vector<call> take() {
    eventfd_t count = 0;
    std::lock_guard lock{mutex_};
    if (std::exchange(told_, false))
      ::eventfd_read(fd(), &count);
    return std::exchange(calls_, {});
  }

  void close() {
    std::vector<call> dropped; // outlives the lock: what a call holds may come back here
    std::lock_guard lock{mutex_};
    closed_ = true;
    dropped.swap(calls_);
  }

private:
  void wake_up() {
    told_ = true;
    ::eventfd_write(fd(), 1);
  }

  void tell() {
    std::lock_guard lock{mutex_};
    if (!calls_.empty() && !told_)
      wake_up();
  }

  owned_fd wake_;
  std::mutex mutex_;
  bool told_ = false; // who waits
  bool closed_ = false;
  std::vector<call> calls_;
};

} // namespace overwatch::http
