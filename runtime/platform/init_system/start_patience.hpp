#pragma once

#include <chrono>
#include <cstdint>

namespace overwatch {

/// What a process has done since it began.
struct work_done {
  std::chrono::microseconds processor{0};
  uint64_t blocks = 0; ///< read from disks and written to them
};

/// Of this process.
work_done own_work();

/// Judges whether a process that starts still gets on: it uses the processor or the disk.
class start_patience {
public:
  /// True when more was done since the last call than a process does that only waits.
  bool gets_on(const work_done& now, std::chrono::microseconds passed);

private:
  work_done last_;
};

} // namespace overwatch
