#pragma once

#include "messages/monitor.hpp"

namespace overwatch {

/// The monitor option for `confirmation::checks`. Every kind takes it.
inline constexpr const char* failures_option = "failures";

/// The monitor option for `confirmation::successes`. Every kind takes it.
inline constexpr const char* successes_option = "successes";

/// What it takes until a healthy resource counts as failed, and as healthy again.
struct confirmation {
  uint32_t checks = 1;     ///< consecutive bad checks, 1 to 100
  milliseconds lasting{0}; ///< since the first of them
  uint32_t successes = 1;  ///< consecutive good checks, 1 to 100
};

/// The option `failures`. Its default is 2 for a checked monitor with a repair, and 1 otherwise.
uint32_t failures_needed(const monitor_definition& x);

/// The option `successes`; 1 by default.
uint32_t successes_needed(const monitor_definition& x);

/// How much longer a recovery takes because of the option `successes`.
milliseconds recovery_delay(const monitor_definition& x);

/// True if the second check is implied by a repair. It then runs early, so that the repair is not delayed.
bool rechecks_early(const monitor_definition& x);

/// Validates the options `failures` and `successes`.
failure check_confirmation_options(const monitor_definition& x);

} // namespace overwatch
