#pragma once

#include <cstdint>
#include <string>

namespace overwatch::vehicles {

/// How a CAN interface is doing.
struct can_link {
  enum class health : uint8_t {
    good,
    unheard, ///< nobody acknowledges what it sends, or it understands nobody: ignition, plug, bit rate
    off      ///< it has taken itself off the bus after too many errors
  };

  uint32_t bit_rate = 0; ///< per second; 0: it has none (a virtual bus), or the kernel does not tell
  health state = health::good;
};

/// What the kernel says of the interface with this index. Never fails: what it does not tell is as above.
can_link look_at_can(unsigned index);

/// A sentence with the way out for an errno of a CAN socket of `interface`.
std::string can_problem(int error, const std::string& interface);

} // namespace overwatch::vehicles
