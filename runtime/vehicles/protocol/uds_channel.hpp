#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <memory>
#include <string_view>

namespace overwatch::vehicles {

/// `channel::protocol()` of a vehicle that speaks J1979-2 ends with this.
inline constexpr std::string_view uds_suffix = ", J1979-2";

/// `to`, for vehicles that speak J1979-2 (OBDonUDS), too. They ignore services 01 to 0A; so those are asked in their
/// language, and what they say is given back as if they had been understood: `01 0C` is `22 F4 0C`, `62 F4 0C 1A F8` is
/// `41 0C 1A F8`. With any other vehicle it changes nothing. Services 14, 19 and 22 go through as they are.
///
/// What is not known publicly is not answered: readiness (0101 has only lamp and number of codes, 0141 nothing), test
/// results (06). Freeze frames (02) are numbered in the order of the codes.
std::unique_ptr<channel> with_uds(std::unique_ptr<channel> to);

} // namespace overwatch::vehicles
