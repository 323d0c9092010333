#pragma once

#include "runtime/vehicles/protocol/channel.hpp"
#include "runtime/vehicles/protocol/uds_messages.hpp"

#include <cstdint>
#include <map>
#include <optional>

/// Freeze frames as J1979-2 has them: one for each code, all values in one message.
namespace overwatch::vehicles {

struct uds_frame {
  uint16_t code = 0;
  std::map<uint8_t, bytes> values; ///< by parameter of service 01
};

/// Asks for the frame that was stored first with a code.
bytes uds_frame_question(const uds_code& code);

/// Of what a unit says to that. Nothing: it has none, or one with values that are not known, whose ends cannot be.
std::optional<uds_frame> uds_frame_of(const bytes& message);

/// What a unit with this frame would have said to `question` (service 02, one parameter) before J1979-2; empty:
/// nothing.
bytes classic_frame_answer(const bytes& question, const uds_frame& frame);

} // namespace overwatch::vehicles
