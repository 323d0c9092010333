#pragma once

#include "messages/time.hpp"

#include <array>
#include <cstdint>

namespace overwatch {

/// What the machine of a node, and its process, are like at one moment. Bytes, unless the name says otherwise.
struct machine_sample {
  timestamp time;
  double cpu_percent = 0;
  std::array<double, 3> load{}; ///< of 1, 5 and 15 minutes
  uint32_t cores = 0;
  uint64_t memory_total = 0;
  uint64_t memory_free = 0;  ///< that programs can still get
  double uptime_seconds = 0; ///< of the process, as all that follows
  double cpu_seconds = 0;
  uint64_t resident = 0;
  uint64_t heap_total = 0;
  uint64_t heap_used = 0;
};

} // namespace overwatch
