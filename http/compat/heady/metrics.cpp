#include "http/compat/heady/metrics.hpp"

#include "config/fs/thread_name.hpp"

#include <algorithm>

namespace overwatch::http::heady {

machine_watch::machine_watch(heady_options options, std::function<std::optional<watch_terms>()> ask)
  : options_{std::move(options)}, ask_{std::move(ask)} {}

void machine_watch::start() {
  if (options_.look && !thread_.joinable())
    thread_ = std::jthread{[this](const std::stop_token& stop) { run(stop); }};
}

void machine_watch::listen(listener x) { listeners_.push_back(std::move(x)); }

void machine_watch::hurry() {
  {
    std::lock_guard lock{mutex_};
    hurried_ = true;
  }
  changed_.notify_all();
}

void machine_watch::run(const std::stop_token& stop) {
  name_this_thread("heady-metrics");
  std::optional<watch_terms> before;
  auto terms = usual_terms(options_.interval);
  std::unique_lock lock{mutex_};
  while (!stop.stop_requested()) {
    hurried_ = false;
    lock.unlock();
    if (auto asked = ask_()) {
      terms = *asked;
      if (before && !(*before == terms))
        for (const auto& x : listeners_)
          if (x.changed)
            x.changed(terms);
      before = terms;
    }
    if (terms.running)
      keep(options_.look());
    lock.lock();
    changed_.wait_for(lock, stop, terms.interval, [this] { return hurried_; });
  }
}

void machine_watch::keep(const machine_sample& x) {
  {
    std::lock_guard lock{mutex_};
    samples_.push_back(x);
    while (samples_.size() > options_.history)
      samples_.pop_front();
  }
  for (const auto& each : listeners_)
    if (each.looked)
      each.looked(x);
}

std::optional<machine_sample> machine_watch::latest() const {
  std::lock_guard lock{mutex_};
  return samples_.empty() ? std::nullopt : std::optional{samples_.back()};
}

std::vector<machine_sample> machine_watch::history(std::optional<timestamp> since, size_t limit) const {
  std::lock_guard lock{mutex_};
  auto begin = samples_.begin();
  if (since)
    begin = std::find_if(begin, samples_.end(), [&](const machine_sample& x) { return x.time >= *since; });
  auto count = static_cast<size_t>(samples_.end() - begin);
  return {samples_.end() - static_cast<std::ptrdiff_t>(std::min(count, limit)), samples_.end()};
}

size_t machine_watch::count() const {
  std::lock_guard lock{mutex_};
  return samples_.size();
}

} // namespace overwatch::http::heady
