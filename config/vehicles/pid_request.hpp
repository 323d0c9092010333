#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The requests that users may define for a vehicle, and the addresses that they may go to. Pure functions.
namespace overwatch::vehicles {

/// Whether a diagnostic service only reads.
bool is_read_service(uint8_t service);

/// The address of one ECU. The value of `request` determines the kind of bus.
struct ecu_header {
  uint32_t request = 0;  ///< 0x7E4, 0x18DA10F1, or 0x6C10F1 before CAN; 0: all emission-related ECUs
  uint32_t response = 0; ///< the CAN id that it responds with, if the user named one

  explicit operator bool() const { return request != 0; }
  bool is_can_11() const { return request != 0 && request <= 0x7FF; }
  bool is_can_29() const { return request > 0xFFFFFF; }
  bool is_can() const { return is_can_11() || is_can_29(); }

  /// `response`, or the CAN id that convention pairs with `request`; 0: unknown.
  uint32_t expected_response() const;
};

/// Parses `220101` or `0x22 01 01`. Returns the cause and the fix if it is malformed or might write; empty on success.
std::string parse_pid_request(std::string_view text, std::vector<uint8_t>& out);

/// Parses `7E4`, `79B:7BB`, `18DA10F1`, `6C10F1`, `auto` or an empty string. Only diagnostic addresses are accepted,
/// because a frame with another id could be taken for a command. Returns the cause and the fix; empty on success.
std::string parse_ecu_header(std::string_view text, ecu_header& out);

} // namespace overwatch::vehicles
