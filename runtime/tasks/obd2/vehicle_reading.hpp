#pragma once

#include "runtime/tasks/obd2/diagnostic_options.hpp"
#include "runtime/tasks/obd2/vehicle_talk.hpp"

namespace overwatch::obd2 {

/// Reads the whole report of a vehicle, and keeps it as the newest one. Of a vehicle that does not answer it keeps that
/// it did not, beside the last report in which it spoke.
vehicles::session_outcome read_vehicle(const attempt_context& ctx, const diagnostic_options& options,
                                       const diagnostic_target& target, call_terms terms);

} // namespace overwatch::obd2
