#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/machine.hpp"
#include "runtime/platform/system/thread_limit.hpp"

#include <algorithm>
#include <limits>
#include <sstream>

/// May the node open the files, run the threads and use the memory that its settings ask for?
namespace overwatch::cli::doctor {

namespace {

constexpr uint64_t no_limit = std::numeric_limits<uint64_t>::max();
constexpr uint64_t files_of_the_store = 1'024;
constexpr uint64_t other_threads = 128;
constexpr uint64_t other_memory_mb = 256;
constexpr double nearly_all = 90; // percent

struct limit {
  uint64_t soft = no_limit;
  uint64_t hard = no_limit;
};

// A line of /proc/PID/limits.
limit limit_named(const std::string& limits, const std::string& name) {
  const auto at = limits.find(name);
  if (at == std::string::npos)
    return {};
  std::istringstream line{limits.substr(at + name.size(), limits.find('\n', at) - at - name.size())};
  std::string soft;
  std::string hard;
  line >> soft >> hard;
  const auto number = [](const std::string& x) {
    return x.empty() || x.find_first_not_of("0123456789") != std::string::npos ? no_limit : std::stoull(x);
  };
  return {number(soft), number(hard)};
}

std::string raise_text(const subject& x, const char* of_service, const char* of_container, const char* of_shell) {
  return x.is_service ? std::string{"raise "} + of_service + " in a drop-in of overwatch.service"
                      : std::string{"raise it with `"} + of_shell + "`, or for a container with " + of_container;
}

void judge_files(const subject& x, const std::string& limits, report& out) {
  const auto files = limit_named(limits, "Max open files");
  const auto most = x.process ? files.soft : files.hard; // a node takes what it may when it starts
  const auto& http = x.config.values.http;
  const auto needed = http.threads + http.max_long_requests + files_of_the_store;
  if (most < needed)
    out.warn("the node may open " + format_count(most) + " files but needs up to " + format_count(needed) +
             " (http.max-long-requests): " + raise_text(x, "LimitNOFILE", "--ulimit nofile", "ulimit -n"));
  else if (most != no_limit)
    out.good(format_count(most) + " open files");
}

void judge_threads(const subject& x, const std::string& limits, uint64_t of_group, uint64_t used, report& out) {
  const auto own = x.owner.user == 0 ? no_limit : limit_named(limits, "Max processes").soft;
  const auto most = std::min(own, of_group);
  const auto needed = x.config.values.http.threads + other_threads;
  const auto way_out = raise_text(x, "TasksMax", "--pids-limit", "ulimit -u");
  if (most < needed)
    out.warn("the node may run " + format_count(most) + " threads and processes but needs up to " +
             format_count(needed) + " (http.threads): " + way_out);
  else if (of_group != no_limit && static_cast<double>(used) * 100 > static_cast<double>(of_group) * nearly_all)
    out.warn(format_count(used) + " of the " + format_count(of_group) +
             " threads and processes allowed in its cgroup are in use: " + way_out);
  else if (most != no_limit)
    out.good(format_count(most) + " threads and processes");
}

void judge_memory(const subject& x, const cgroup_limits& group, report& out) {
  if (!group.memory_limit)
    return;
  const auto& values = x.config.values;
  const auto needed = (other_memory_mb + values.storage.cache_mb + values.storage.write_buffer_mb) * 1024 * 1024;
  const auto most = format_bytes(static_cast<double>(*group.memory_limit));
  const auto used = share_of_limit(group).value_or(0);
  if (*group.memory_limit < needed)
    out.warn("the node may use " + most + " of memory (" + group.memory_from + ") but needs about " +
             format_bytes(static_cast<double>(needed)) + ": raise the limit, or lower storage.cache-mb");
  else if (x.process && used > nearly_all)
    out.warn(format_bytes(static_cast<double>(group.memory_used)) + " of the " + most + " memory limit is in use (" +
             group.memory_from + "), and the kernel kills the node at the limit: raise it, or run fewer tasks at once");
  else
    out.good(most + " of memory");
}

} // namespace

void check_limits(const subject& x, report& out) {
  if (x.is_service && !x.process)
    return; // systemd sets them when it starts
  const auto process = x.root + "/proc/" + (x.process ? std::to_string(*x.process) : "self");
  const auto limits = procfs::read_file(process + "/limits").value_or("");
  const auto membership = procfs::read_file(process + "/cgroup").value_or("");
  auto mounts = procfs::read(x.root + "/proc/self/mountinfo", procfs::parse_mountinfo);
  for (auto& mount : mounts)
    mount.point.insert(0, x.root);
  const auto threads = read_cgroup_threads(mounts, membership);
  judge_files(x, limits, out);
  judge_threads(x, limits, threads.limit, threads.used, out);
  judge_memory(x, read_cgroup_limits(mounts, membership), out);
}

} // namespace overwatch::cli::doctor
