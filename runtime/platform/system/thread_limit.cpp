#include "runtime/platform/system/thread_limit.hpp"

#include <sys/resource.h>

#include <algorithm>

namespace overwatch {

cgroup_threads read_cgroup_threads(const std::vector<procfs::mount>& mounts, const std::string& membership) {
  cgroup_threads result;
  for (const auto& mount : mounts) {
    const auto is_first = mount.type == "cgroup" && ("," + mount.options + ",").contains(",pids,");
    if (mount.type != "cgroup2" && !is_first)
      continue;
    auto group = procfs::parse_cgroup_path(membership, is_first ? "pids" : "").value_or("/");
    for (;; group.resize(group.rfind('/'))) {
      const auto folder = mount.point + (group == "/" ? "" : group);
      const auto most = procfs::read(folder + "/pids.max", procfs::parse_byte_limit);
      if (most && *most < result.limit)
        result = {*most, procfs::read(folder + "/pids.current", procfs::parse_byte_limit).value_or(0)};
      if (group.rfind('/') == 0 || group.rfind('/') == std::string::npos)
        break;
    }
  }
  return result;
}

uint64_t spare_threads() {
  auto most = read_cgroup_threads(procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo),
                                  procfs::read_file("/proc/self/cgroup").value_or(""))
                .limit;
  for (const auto resource : {RLIMIT_NOFILE, RLIMIT_NPROC})
    if (rlimit allowed{}; ::getrlimit(resource, &allowed) == 0)
      most = std::min<uint64_t>(most, allowed.rlim_cur);
  return most / 4;
}

} // namespace overwatch
