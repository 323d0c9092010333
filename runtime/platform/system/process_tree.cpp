#include "runtime/platform/system/process_tree.hpp"

#include "runtime/platform/system/pidfd.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <unistd.h>

#include <utility>
#include <vector>

namespace overwatch {

namespace {

bool is_dead(const procfs::process_stat& process) { return process.state == 'Z' || process.state == 'X'; }

std::vector<procfs::process_stat> descendants(const std::set<pid_t>& spared) {
  std::vector<procfs::process_stat> others;
  for (auto pid : procfs::process_ids())
    if (auto process = procfs::read_process_stat(pid); process && !is_dead(*process) && spared.count(pid) == 0)
      others.push_back(std::move(*process));
  std::set<pid_t> ids{::getpid()};
  std::vector<procfs::process_stat> result;
  for (auto grown = true; grown;) {
    grown = false;
    for (const auto& process : others)
      if (ids.count(process.parent) > 0 && ids.insert(process.pid).second) {
        result.push_back(process);
        grown = true;
      }
  }
  return result;
}

} // namespace

std::set<pid_t> children() {
  std::set<pid_t> result;
  for (auto pid : procfs::process_ids())
    if (auto process = procfs::read_process_stat(pid); process && !is_dead(*process) && process->parent == ::getpid())
      result.insert(pid);
  return result;
}

size_t signal_descendants(int signal, const std::set<pid_t>& spared) {
  auto all = descendants(spared);
  for (const auto& process : all) {
    auto handle = open_process(process.pid);
    // The id may have gone to another process since it was read; the handle cannot.
    if (auto again = procfs::read_process_stat(process.pid); again && again->start_ticks == process.start_ticks)
      signal_process(handle, signal);
  }
  return all.size();
}

} // namespace overwatch
