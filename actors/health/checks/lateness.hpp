#pragma once

#include "actors/seams/probe.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

namespace overwatch {

/// Adds up how long the node itself was late, because it lacked CPU time, had a backlog of messages, or was frozen. It
/// measures the delay of one timer, so it notices only what happens while that timer is due. Thread-safe.
class lateness_meter {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using duration = std::chrono::steady_clock::duration;

  /// The timer must be due at least this often while a check runs. A delay of up to this much is ignored.
  static constexpr milliseconds resolution{250};

  explicit lateness_meter(std::function<time_point()> clock) : clock_{std::move(clock)} {}

  /// The timer is set. `due` is not in the past, and not later than that of a timer which has yet to arrive.
  void expect_timer(time_point due);
  void note_timer();

  /// Never decreases. Includes the delay so far of a timer that has yet to arrive.
  duration total() const;

private:
  duration overdue() const;

  const std::function<time_point()> clock_;
  mutable std::mutex mutex_;
  duration counted_{0};
  std::optional<time_point> due_;
};

/// Drives a meter from a thread that only sleeps, as a probe thread mostly does. It is late when the process is frozen
/// or starved, but not when actors have a backlog, which delays no running check. Thread-safe.
class stall_detector {
public:
  stall_detector();
  stall_detector(const stall_detector&) = delete;
  stall_detector& operator=(const stall_detector&) = delete;

  /// The thread wakes up only while it is active.
  void set_active(bool is_active);

  std::shared_ptr<const lateness_meter> meter() const { return meter_; }

private:
  void arm();
  void run(const std::stop_token& stop);

  const std::shared_ptr<lateness_meter> meter_ = std::make_shared<lateness_meter>(std::chrono::steady_clock::now);
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::optional<lateness_meter::time_point> due_;
  bool is_active_ = false;
  std::jthread thread_;
};

/// Runs another probe, and withholds the failures and latencies of a check during which the node was late for a fifth
/// of the timeout: they may be the node's own. Such a resource keeps its previous result.
class lateness_filter : public probe {
public:
  lateness_filter(std::shared_ptr<probe> inner, std::shared_ptr<const lateness_meter> meter)
    : inner_{std::move(inner)}, meter_{std::move(meter)} {}

  std::vector<probe_finding> look(milliseconds limit) override { return look_with(limit, {}); }
  std::vector<probe_finding> look_with(milliseconds limit, const early_findings& early) override;

  /// True if the latest check has withheld a finding. Thread-safe.
  bool has_withheld() const { return has_withheld_; }

  const probe& inner() const { return *inner_; }

private:
  const std::shared_ptr<probe> inner_;
  const std::shared_ptr<const lateness_meter> meter_;
  std::atomic<bool> has_withheld_{false};
};

} // namespace overwatch
