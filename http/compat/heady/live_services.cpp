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

void service_watch::want(bool x) {
  {
    std::lock_guard lock{mutex_};
    if (has_stopped_ || wanted_ == x)
      return;
    wanted_ = x;
    if (!thread_.joinable())
      thread_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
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
    has_stopped_ = true;
  }
  thread_ = {};
}

void service_watch::run(const std::stop_token& stop) {
  name_this_thread("heady-services");
  std::vector<service_status> known;
  std::unique_lock lock{mutex_};
  while (changed_.wait(lock, stop, [this] { return wanted_; }) && !stop.stop_requested()) {
    hurried_ = false;
    lock.unlock();
    if (auto found = find_services(gateway_, services_timeout))
      known = std::move(*found);
    tell_(known);
    lock.lock();
    changed_.wait_for(lock, stop, shortest_pause, [] { return false; });
    changed_.wait_for(lock, stop, interval_, [this] { return !wanted_ || hurried_; });
  }
}

} // namespace overwatch::http::heady
