#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// What J1979-2 (OBDonUDS) says instead of services 01 to 0A. From public code and recordings; the standard itself was
/// not read.
namespace overwatch::vehicles {

/// Asked of all units: only those that speak J1979-2 say `62 F8 10 01`. For adapters, too, that look for a protocol
/// with `01 00`: such a vehicle does not answer that.
inline const bytes uds_greeting{0x22, 0xF8, 0x10};

bool is_uds_greeting(const bytes& message);

/// What is asked instead of a question to services 01, 03, 04, 07, 09 or 0A; several when it has several parameters.
/// Empty: there is nothing for it.
std::vector<bytes> uds_questions(const bytes& question);

/// What a unit would have said to `question` before J1979-2. `messages`: what it said to each of `uds_questions`; what
/// it did not answer is absent. Empty: it has nothing to say.
bytes classic_answer(const bytes& question, const std::vector<bytes>& messages);

/// A code as J1979-2 has it: with the kind of failure, and its status.
struct uds_code {
  uint16_t code = 0;   ///< 0x0301: `code_of` has its text
  uint8_t failure = 0; ///< 0x11: short to ground; 0: none
  bool failing = false;
  bool pending = false;
  bool confirmed = false;
  bool lamp = false; ///< it asks for the malfunction indicator
};

/// Of an answer to `19 42 33 ...` or `19 55 33`; nothing: it is none.
std::optional<std::vector<uds_code>> uds_codes_of(const bytes& message);

} // namespace overwatch::vehicles
