#include "runtime/monitoring/monitors/process_meter.hpp"

#include "config/fs/directories.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/platform/system/machine_rates.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace overwatch::monitors {

namespace {

constexpr size_t max_counted_files = 1'000'000;

/// Open descriptors of a process; nothing when the node may not know.
std::optional<size_t> open_files_of(pid_t pid) {
  directory_listing files{AT_FDCWD, ("/proc/" + std::to_string(pid) + "/fd").c_str()};
  if (files.error() != 0)
    return files.error() == ENOENT ? std::optional<size_t>{0} : std::nullopt; // it has just exited
  size_t result = 0;
  while (result < max_counted_files && files.next() != nullptr)
    ++result;
  return result;
}

/// The proportional set size (PSS) of `processes`. Only a process's owner may read it, and reading it takes time in
/// proportion to the memory. For other processes, and after `until`, the shared pages of the largest stand for all.
probe_finding::value memory_of_processes(const std::set<pid_t>& processes,
                                         std::chrono::steady_clock::time_point until) {
  uint64_t total_kb = 0;
  uint64_t largest_shared_kb = 0;
  auto estimated = false;
  for (auto pid : processes) {
    auto read = [pid](const char* file) { return procfs::read_file("/proc/" + std::to_string(pid) + file); };
    auto rollup = std::chrono::steady_clock::now() < until ? read("/smaps_rollup") : std::nullopt;
    if (auto pss = procfs::parse_keyed(rollup.value_or(""), "Pss:")) {
      total_kb += *pss;
      continue;
    }
    auto status = read("/status").value_or("");
    auto kb = [&status](const char* key) { return procfs::parse_keyed(status, key).value_or(0); };
    estimated = estimated || kb("VmRSS:") > 0;
    total_kb += kb("RssAnon:");
    largest_shared_kb = std::max(largest_shared_kb, kb("RssFile:") + kb("RssShmem:"));
  }
  return measured(monitor_kind::process, "memory_mb", static_cast<double>(total_kb + largest_shared_kb) / 1024,
                  estimated ? "estimated from resident sizes" : "");
}

uint64_t start_ticks_of(const process_list& list, pid_t pid) {
  auto known = list.processes.find(pid);
  return known == list.processes.end() ? 0 : known->second.start_ticks;
}

} // namespace

process_meter::process_meter(const monitor_definition& x) : needs_open_files_{has_threshold_for(x, "open_files")} {}

size_t process_meter::still_running(const chosen_processes& chosen, const process_list& list) const {
  return static_cast<size_t>(std::count_if(first_.begin(), first_.end(), [&](const auto& x) {
    return chosen.first.count(x.first) > 0 && start_ticks_of(list, x.first) == x.second;
  }));
}

void process_meter::measure(probe_finding& result, const chosen_processes& chosen, const process_list_ptr& processes,
                            std::chrono::steady_clock::time_point until) {
  const auto& list = *processes;
  auto add = [&result](std::string_view name, double value) {
    result.values.push_back(measured(monitor_kind::process, name, value));
  };
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto page = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  std::map<pid_t, procfs::process_stat> now;
  for (auto pid : chosen.all)
    if (auto known = list.processes.find(pid); known != list.processes.end())
      now.emplace(*known);
  add("running", static_cast<double>(now.size()));
  auto seconds = before_ ? std::chrono::duration<double>(list.time - before_->time).count() : 0;
  double cpu = 0;
  for (const auto& load : loads_of(before_ ? before_->processes : now, now, seconds, ticks, page))
    cpu += load.cpu_percent;
  add("cpu_percent", cpu);
  result.values.push_back(memory_of_processes(chosen.all, until));
  size_t files = 0;
  auto known = true;
  for (const auto& entry : now)
    if (auto count = open_files_of(entry.first))
      files += *count;
    else
      known = false;
  if (known)
    add("open_files", static_cast<double>(files));
  else if (needs_open_files_)
    result.values.push_back(measured(monitor_kind::process, "open_files", std::nullopt,
                                     "the node's user has no permission to inspect these processes"));
  uint64_t youngest = 0;
  for (auto pid : chosen.first)
    youngest = std::max(youngest, start_ticks_of(list, pid));
  if (youngest > 0)
    add("age_s", std::max(0.0, list.uptime_s - static_cast<double>(youngest) / ticks));
  auto replaced = std::min(chosen.first.size(), first_.size());
  add("restarts", static_cast<double>(replaced - std::min(replaced, still_running(chosen, list))));
  before_ = processes;
  if (!chosen.first.empty())
    first_.clear(); // else they are remembered until others take their place
  for (auto pid : chosen.first)
    first_[pid] = start_ticks_of(list, pid);
}

std::string too_few_processes(const std::string& name, size_t running, size_t least) {
  if (running >= least)
    return {};
  return "too few processes of " + name + ": " + std::to_string(running) + " running, expected at least " +
         std::to_string(least);
}

} // namespace overwatch::monitors
