#pragma once

#include "runtime/tasks/obd2/bus_messages.hpp"

#include <functional>
#include <optional>
#include <string_view>

namespace overwatch::obd2 {

/// The value that counts a vehicle's stored trouble codes.
inline constexpr std::string_view stored_codes = "stored_codes";

/// The number in `{"name": {"value": 800}}`, with a boolean as 0 or 1; nothing if there is none.
std::optional<double> named_number(const boost::json::object& values, std::string_view name);

/// Runs an operation on the session that uses `memory`. Blocks.
vehicles::session_outcome run_operation(const bus_operation& operation, vehicles::session& session,
                                        const vehicles::vehicle_memory& memory,
                                        const std::function<void(bus_progress)>& report);

} // namespace overwatch::obd2
