#pragma once

#include "runtime/platform/system/machine.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace overwatch {

/// The CPU counters at one moment, and the usage in percent since the previous sample.
struct cpu_sample {
  std::chrono::steady_clock::time_point time;
  std::optional<procfs::system_stat> system; ///< empty if /proc/stat is unreadable
  cgroup_limits groups;
  std::optional<procfs::cpu_shares> shares; ///< of all cores; empty until two samples have `system`
  std::optional<double> of_quota;           ///< empty without a cgroup quota
};

/// Measures CPU usage between calls, starting at construction. Not thread-safe.
class cpu_sampler {
public:
  /// Until all cores together have counted `min_ticks` more clock ticks, `sample` repeats the previous usage, because a
  /// shorter interval gives only noise. `root` is the root of the machine's file system.
  explicit cpu_sampler(uint64_t min_ticks = 0, std::string root = {});

  cpu_sample sample();

private:
  uint64_t min_ticks_;
  std::string root_;
  cpu_sample previous_;
};

} // namespace overwatch
