#pragma once

#include "runtime/platform/system/procfs.hpp"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace overwatch {

/// The tightest limit on threads and processes among a cgroup and those above it.
struct cgroup_threads {
  uint64_t limit = std::numeric_limits<uint64_t>::max();
  uint64_t used = 0; ///< of that limit
};

/// `membership` is the content of /proc/PID/cgroup. Reads files; what cannot be read counts as unlimited.
cgroup_threads read_cgroup_threads(const std::vector<procfs::mount>& mounts, const std::string& membership);

/// How many threads that each hold a connection this process can add: a quarter of the threads or of the open files
/// that it may have, whichever is less. Reads files.
uint64_t spare_threads();

} // namespace overwatch
