#pragma once

#include "runtime/platform/system/procfs.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>

namespace overwatch::monitors {

/// All processes at one moment.
struct process_list {
  std::chrono::steady_clock::time_point time;
  double uptime_s = 0; ///< of the machine
  std::map<pid_t, procfs::process_stat> processes;
};
using process_list_ptr = std::shared_ptr<const process_list>;

/// Reads the processes of the machine, once for all monitors that ask at about the same time. Any thread.
class process_table {
public:
  static constexpr std::chrono::milliseconds usual_age{2000};

  /// At most `age` old.
  process_list_ptr read(std::chrono::milliseconds age = usual_age);

private:
  std::mutex mutex_;
  process_list_ptr newest_;
};

} // namespace overwatch::monitors
