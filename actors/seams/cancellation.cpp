#include "actors/seams/cancellation.hpp"

#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>

namespace overwatch {

namespace {

void signal(int event_fd) {
  uint64_t one = 1;
  [[maybe_unused]] auto written = ::write(event_fd, &one, sizeof(one)); // a full counter is readable too
}

// From now, as libraries that change the clocks of a process leave a duration alone.
void set_timer(int timer_fd, std::chrono::nanoseconds left) {
  const auto count = std::max<int64_t>(left.count(), 1); // 0 would stop it
  itimerspec when{};
  when.it_value.tv_sec = count / 1'000'000'000;
  when.it_value.tv_nsec = count % 1'000'000'000;
  ::timerfd_settime(timer_fd, 0, &when, nullptr);
}

[[noreturn]] void fail_without_descriptor() {
  throw std::system_error{errno, std::generic_category(),
                          "cannot create an eventfd for an attempt (raise the open file limit)"};
}

} // namespace

int cancellation::fd() {
  std::lock_guard lock{mutex_};
  if (!event_fd_) {
    event_fd_ = owned_fd{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (!event_fd_)
      fail_without_descriptor();
    if (requested() != cause::none)
      signal(event_fd_.get());
  }
  return event_fd_.get();
}

void cancellation::request(cause why) {
  std::lock_guard lock{mutex_};
  if (requested() != cause::none)
    return;
  cause_.store(why, std::memory_order_release);
  changed_.notify_all();
  if (event_fd_)
    signal(event_fd_.get());
}

bool cancellation::wait_for(milliseconds duration) {
  std::unique_lock lock{mutex_};
  return changed_.wait_for(lock, duration, [this] { return requested() != cause::none; });
}

void cancellation::let_run_for(std::chrono::nanoseconds duration) {
  std::lock_guard lock{mutex_};
  runs_until_ = std::chrono::steady_clock::now() + duration;
  if (lease_fd_)
    set_timer(lease_fd_.get(), duration);
}

int cancellation::lease_fd() {
  std::lock_guard lock{mutex_};
  if (!lease_fd_ && runs_until_) {
    lease_fd_ = owned_fd{::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK)};
    if (!lease_fd_)
      fail_without_descriptor();
    set_timer(lease_fd_.get(), *runs_until_ - std::chrono::steady_clock::now());
  }
  return lease_fd_.get();
}

} // namespace overwatch
