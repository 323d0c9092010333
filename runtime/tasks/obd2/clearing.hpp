#pragma once

#include "actors/seams/handler.hpp"
#include "runtime/tasks/obd2/diagnostic_options.hpp"
#include "runtime/tasks/obd2/diagnostic_request.hpp"

namespace overwatch::obd2 {

/// Clears the codes of a vehicle: once, whatever becomes of the attempt, and only for a task that a person approved
/// after the report that it depends on was stored. Reads the vehicle before and afterwards.
outcome clear_codes(const attempt_context& ctx, const diagnostic_options& options, const diagnostic_target& target);

} // namespace overwatch::obd2
