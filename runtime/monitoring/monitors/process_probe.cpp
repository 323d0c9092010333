#include "config/fs/directories.hpp"
#include "config/text/glob.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/process_choice.hpp"
#include "runtime/platform/system/machine_rates.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace overwatch::monitors {

namespace {

/// CPU is a difference, over this time at least. The first look waits for it.
constexpr milliseconds least_cpu_span{250};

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

bool has_threshold_for(const monitor_definition& x, std::string_view metric) {
  return std::any_of(x.limits.begin(), x.limits.end(), [metric](const auto& rule) {
    return rule.metric == metric && (rule.limits.warning || rule.limits.critical);
  });
}

class process_probe : public probe {
public:
  process_probe(const monitor_definition& x, std::shared_ptr<process_table> table, process_choice choose)
    : target_{x.target}, least_{static_cast<size_t>(number_option(x, "least"))},
      needs_open_files_{has_threshold_for(x, "open_files")}, table_{std::move(table)}, choose_{std::move(choose)} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto until = std::chrono::steady_clock::now() + limit / 2;
    auto list = table_->read();
    if (before_ && list->time - before_->time < least_cpu_span)
      list = table_->read(milliseconds{0});
    auto chosen = choose_(*list);
    if (chosen.all.size() < least_ || again_there(chosen, *list) < first_.size()) { // the list may be older than they
      list = table_->read(milliseconds{0});
      chosen = choose_(*list);
    }
    if (!before_ && !chosen.all.empty()) {
      before_ = list;
      ::poll(nullptr, 0, static_cast<int>(std::min(least_cpu_span, limit / 2).count()));
      list = table_->read(milliseconds{0});
    }
    probe_finding result;
    result.resource_id = target_;
    result.problem = chosen.problem;
    result.unreachable = chosen.unreachable || (chosen.expects_none && least_ > 0);
    if (!result.unreachable) {
      measure(result, chosen, *list, until);
      if (least_ == 0 && !chosen.failed)
        result.problem.clear();
      else if (result.problem.empty() && chosen.all.size() < least_)
        result.problem = "too few processes of " + target_ + ": " + std::to_string(chosen.all.size()) +
                         " running, expected at least " + std::to_string(least_);
      before_ = list;
      if (!chosen.first.empty())
        first_.clear(); // else they are remembered until others take their place
      for (auto pid : chosen.first)
        first_[pid] = started(*list, pid);
    }
    return {std::move(result)};
  }

private:
  // How many of the look before still run.
  size_t again_there(const chosen_processes& chosen, const process_list& list) const {
    return static_cast<size_t>(std::count_if(first_.begin(), first_.end(), [&](const auto& x) {
      return chosen.first.count(x.first) > 0 && started(list, x.first) == x.second;
    }));
  }

  static uint64_t started(const process_list& list, pid_t pid) {
    auto known = list.processes.find(pid);
    return known == list.processes.end() ? 0 : known->second.start_ticks;
  }

  void measure(probe_finding& result, const chosen_processes& chosen, const process_list& list,
               std::chrono::steady_clock::time_point until) const {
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
      youngest = std::max(youngest, started(list, pid));
    if (youngest > 0)
      add("age_s", std::max(0.0, list.uptime_s - static_cast<double>(youngest) / ticks));
    auto replaced = std::min(chosen.first.size(), first_.size());
    add("restarts", static_cast<double>(replaced - std::min(replaced, again_there(chosen, list))));
  }

  const std::string target_;
  const size_t least_;
  const bool needs_open_files_;
  const std::shared_ptr<process_table> table_;
  process_choice choose_;
  process_list_ptr before_;
  std::map<pid_t, uint64_t> first_; // of the look before, with their starts
};

} // namespace

made_probe make_process_probe(const monitor_definition& x, std::shared_ptr<process_table> table) {
  auto by = text_option(x, "by");
  if (x.target.empty())
    return wrong_target(x, by == "pid-file" ? "the path of a PID file"
                           : by == "unit"   ? "a systemd unit, such as nginx.service"
                                            : "the name of a program, such as nginx");
  process_choice choose;
  if (by == "pid-file") {
    if (x.target.front() != '/')
      return wrong_target(x, "an absolute path");
    choose = processes_of_pid_file(x.target);
  } else if (by == "unit") {
    choose = processes_of_unit(x.target);
  } else if (by == "command-line") {
    choose = processes_with_command_line(x.target);
  } else if (x.target.find('/') != std::string::npos) {
    return wrong_target(
      x,
      "a program name without its directory; for other targets, set the option by to pid-file, unit or command-line");
  } else {
    choose = processes_named(x.target);
  }
  return std::unique_ptr<probe>{std::make_unique<process_probe>(x, std::move(table), std::move(choose))};
}

} // namespace overwatch::monitors
