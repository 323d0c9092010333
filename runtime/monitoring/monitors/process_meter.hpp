#pragma once

#include "actors/seams/probe.hpp"
#include "runtime/monitoring/monitors/process_choice.hpp"

namespace overwatch::monitors {

/// CPU usage is a difference over at least this time. The first check waits for it.
inline constexpr milliseconds least_cpu_span{250};

/// The metrics of the processes of one resource. It remembers the previous check for CPU usage and restarts.
class process_meter {
public:
  explicit process_meter(const monitor_definition& x);

  /// The list from which CPU usage is measured; null before the first check.
  const process_list_ptr& baseline() const { return before_; }
  void set_baseline(process_list_ptr list) { before_ = std::move(list); }

  /// True if a process of the previous check is not among `chosen`.
  bool misses_a_process(const chosen_processes& chosen, const process_list& list) const {
    return still_running(chosen, list) < first_.size();
  }

  /// Adds the metrics to `result`. After `until`, memory is only estimated.
  void measure(probe_finding& result, const chosen_processes& chosen, const process_list_ptr& processes,
               std::chrono::steady_clock::time_point until);

private:
  size_t still_running(const chosen_processes& chosen, const process_list& list) const;

  bool needs_open_files_;
  process_list_ptr before_;
  std::map<pid_t, uint64_t> first_; // of the previous check, with their start times
};

/// Empty, or the problem that fewer than `least` processes of `name` are running.
std::string too_few_processes(const std::string& name, size_t running, size_t least);

} // namespace overwatch::monitors
