#pragma once

#include "messages/time.hpp"

#include <cstdint>

namespace overwatch {

/// What the end of an attempt says about its worker.
enum class worker_sign : uint8_t { none, sound, failing };

/// Of one pool; `probations` changes it.
struct probation_state {
  uint32_t failures = 0; ///< in a row
  bool is_on = false;
  bool may_probe = false; ///< its pause is over
  milliseconds pause{0};
  timestamp since{};
  timestamp next_probe{};
};

} // namespace overwatch
