#include "http/compat/heady/live_services.hpp"

#include "config/fs/thread_name.hpp"
#include "http/compat/heady/services.hpp"

#include <utility>

namespace overwatch::http::heady {

namespace {

constexpr milliseconds services_timeout{5'000};
constexpr milliseconds shortest_pause{100}; // between looks, however many alerts come

} // namespace

service_watch::service_watch(bridge& gateway, milliseconds interval,
                             std::function<void(std::vector<service_status>)> tell)
  : gateway_{gateway}, interval_{interval}, tell_{std::move(tell)} {}

service_watch::~service_watch() { stop(); }

void service_watch::want(bool x) {
  {
    std::lock_guard lock{mutex_};
    if (stopping_ || wanted_ == x)
      return;
    wanted_ = x;
    if (!thread_.joinable())
      thread_ = std::thread{[this] {
        name_this_thread("heady-services");
        run();
      }};
  }
  changed_.notify_all();
}

void service_watch::hurry() {
  {
    std::lock_guard lock{mutex_};
    hurried_ = true;
  }
  changed_.notify_all();
}

void service_watch::stop() {
  {
    std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable())
    thread_.join();
}

void service_watch::run() {
  std::vector<service_status> known;
  std::unique_lock lock{mutex_};
  while (!stopping_) {
    changed_.wait(lock, [this] { return stopping_ || wanted_; });
    if (stopping_)
      return;
    hurried_ = false;
    lock.unlock();
    if (auto found = find_services(gateway_, services_timeout))
      known = std::move(*found);
    tell_(known);
    lock.lock();
    changed_.wait_for(lock, shortest_pause, [this] { return stopping_; });
    changed_.wait_for(lock, interval_, [this] { return stopping_ || !wanted_ || hurried_; });
  }
}

} // namespace overwatch::http::heady
