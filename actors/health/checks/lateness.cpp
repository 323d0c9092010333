#include "actors/health/checks/lateness.hpp"

#include "config/fs/thread_name.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// Probes report a timeout as a problem, like any other failure.
bool may_depend_on_time(const probe_finding& x) {
  return !x.unchanged && (!x.problem.empty() || std::ranges::any_of(x.values, [](const auto& value) {
    return value.metric == "latency_ms";
  }));
}

} // namespace

void lateness_meter::expect_timer(time_point due) {
  const std::lock_guard lock{mutex_};
  due_ = due;
}

void lateness_meter::note_timer() {
  const std::lock_guard lock{mutex_};
  counted_ += overdue();
  due_.reset();
}

lateness_meter::duration lateness_meter::total() const {
  const std::lock_guard lock{mutex_};
  return counted_ + overdue();
}

lateness_meter::duration lateness_meter::overdue() const {
  const auto delay = due_ ? clock_() - *due_ : duration{0};
  return delay > resolution ? delay : duration{0};
}

stall_detector::stall_detector() : thread_{[this](const std::stop_token& stop) { run(stop); }} {}

void stall_detector::set_active(bool is_active) {
  const std::lock_guard lock{mutex_};
  is_active_ = is_active;
  if (is_active && !due_) {
    arm();
    changed_.notify_one();
  }
}

void stall_detector::arm() {
  due_ = std::chrono::steady_clock::now() + lateness_meter::resolution;
  meter_->expect_timer(*due_);
}

void stall_detector::run(const std::stop_token& stop) {
  name_this_thread("monitor-stalls");
  for (std::unique_lock lock{mutex_}; changed_.wait(lock, stop, [this] { return due_.has_value(); });) {
    changed_.wait_until(lock, stop, *due_, [] { return false; });
    if (stop.stop_requested())
      return;
    meter_->note_timer();
    due_.reset();
    if (is_active_)
      arm();
  }
}

std::vector<probe_finding> lateness_filter::look_with(milliseconds limit, const early_findings& early) {
  const auto too_late = meter_->total() + std::max(limit / 5, 2 * lateness_meter::resolution);
  has_withheld_ = false;
  const auto filter = [&](std::vector<probe_finding> findings) {
    if (meter_->total() < too_late)
      return findings;
    for (auto& x : findings)
      if (may_depend_on_time(x)) {
        x = {std::move(x.resource_id), {}, {}};
        x.unchanged = true;
        has_withheld_ = true;
      }
    return findings;
  };
  early_findings filtered{early.interval, nullptr};
  if (early.deliver)
    filtered.deliver = [&](std::vector<probe_finding> findings) { early.deliver(filter(std::move(findings))); };
  return filter(inner_->look_with(limit, filtered));
}

} // namespace overwatch
