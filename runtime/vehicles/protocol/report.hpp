#pragma once

#include "runtime/vehicles/protocol/session_conversation.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <cstdint>
#include <optional>

namespace overwatch::vehicles {

/// Everything that a vehicle says of itself, under the keys of `docs/vehicles.md`.
boost::json::object read_report(conversation& with);

enum class code_kind : uint8_t { stored = 0x03, pending = 0x07, permanent = 0x0A }; ///< by its service

/// [{"code", "description", "unit"}], by unit. None: no unit said anything to it, so nobody knows.
std::optional<boost::json::array> read_codes(conversation& with, code_kind kind);

/// All three, as the report has them. What nobody knows is absent.
void read_all_codes(conversation& with, boost::json::object& out);

} // namespace overwatch::vehicles
