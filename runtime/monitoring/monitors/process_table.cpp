#include "runtime/monitoring/monitors/process_table.hpp"

namespace overwatch::monitors {

process_list_ptr process_table::read(std::chrono::milliseconds age) {
  std::lock_guard lock{mutex_};
  auto time = std::chrono::steady_clock::now();
  if (newest_ && time - newest_->time <= age)
    return newest_;
  auto all = std::make_shared<process_list>();
  all->time = time;
  all->uptime_s = procfs::read("/proc/uptime", procfs::parse_uptime).value_or(0);
  for (auto pid : procfs::process_ids())
    if (auto process = procfs::read_process_stat(pid); process && process->state != 'Z' && process->state != 'X')
      all->processes.emplace(pid, std::move(*process));
  newest_ = all;
  return all;
}

} // namespace overwatch::monitors
