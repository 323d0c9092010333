#pragma once

#include "tests/support/temporary_directory.hpp"

#include <string>

namespace overwatch {

/// A directory that looks like the root of a machine's file system.
class made_up_machine : public test::temporary_directory {
public:
  std::string root() const { return path(); }

  /// Four cores, 8 GiB, and a version 2 group a/b for this process.
  void boot() {
    write("proc/stat", "cpu  100 0 0 900 0 0 0 0\ncpu0 1 0 0 1\ncpu1 1 0 0 1\ncpu2 1 0 0 1\ncpu3 1 0 0 1\nctxt 1\n");
    write("proc/meminfo", "MemTotal:  8388608 kB\nMemFree: 1 kB\nMemAvailable: 4194304 kB\n");
    write("proc/loadavg", "2.00 1.00 0.50 1/100 7\n");
    write("proc/self/mountinfo", "30 24 0:26 / /sys/fs/cgroup rw,relatime shared:9 - cgroup2 cgroup2 rw,nsdelegate\n");
    write("proc/self/cgroup", "0::/a/b\n");
  }
};

} // namespace overwatch
