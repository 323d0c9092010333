#pragma once

#include "messages/monitor.hpp"

namespace overwatch {

/// The monitor option for `confirmation::checks`. Every kind takes it.
inline constexpr const char* failures_option = "failures";

/// What it takes until a healthy resource counts as failed.
struct confirmation {
  uint32_t checks = 1;     ///< consecutive bad checks, 1 to 100
  milliseconds lasting{0}; ///< since the first of them
};

/// The option `failures`. Its default is 2 for a checked monitor with a repair, and 1 otherwise.
uint32_t failures_needed(const monitor_definition& x);

/// True if the second check is implied by a repair. It then runs early, so that the repair is not delayed.
bool rechecks_early(const monitor_definition& x);

/// Validates the option `failures`.
failure check_failures_option(const monitor_definition& x);

} // namespace overwatch
