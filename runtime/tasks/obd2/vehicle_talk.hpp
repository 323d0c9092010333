#pragma once

#include "actors/seams/handler.hpp"
#include "config/text/json_member.hpp"
#include "runtime/tasks/obd2/buses.hpp"
#include "runtime/tasks/obd2/diagnostic_request.hpp"

#include <boost/json/object.hpp>

namespace overwatch::obd2 {

/// For a task that talks with a vehicle; with what earlier tasks learned of it.
call_terms terms_of(const attempt_context& ctx, const diagnostic_target& target);

/// Has it done on the bus of the vehicle, and waits. Progress and lines become those of the task. Ends soon when the
/// task shall stop, or when another node may run it.
vehicles::session_outcome talk(const attempt_context& ctx, buses& adapters, call_terms terms, bus_operation what);

/// A failure with the result. Tried again where another time may be better.
outcome failed_outcome(const vehicles::session_outcome& how);

/// Says in a result which vehicle it is about.
void name_target(boost::json::object& result, const diagnostic_target& target);

/// Likewise, and how it ended, for a result that is no report.
void complete_result(vehicles::session_outcome& how, const diagnostic_target& target);

} // namespace overwatch::obd2
