#pragma once

#include "runtime/vehicles/protocol/channel.hpp"
#include "runtime/vehicles/adapters/player_settings.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace overwatch::vehicles {

/// How a vehicle's bus carries messages.
struct played_bus {
  char protocol = '6';
  uint8_t padding = 0;
  bool shows_padding = false;
};

/// The lines that an ELM327 with these settings prints of what control units say at one time: frames of ISO-TP, taking
/// turns, or messages of older buses with checksums.
std::vector<std::string> printed_lines(const std::vector<unit_answer>& said, const played_bus& bus,
                                       const player_settings& settings);

} // namespace overwatch::vehicles
