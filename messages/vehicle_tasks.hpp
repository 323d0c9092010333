#pragma once

#include "messages/gate.hpp"
#include "messages/requests.hpp"

#include <string>

/// The requests behind `POST /vehicles/{name}/diagnose` and `/clear`. Their tasks run on the node that has the
/// vehicle's adapter, through its OBD2 bus actor. All functions are thread-safe.
namespace overwatch {

/// A task that reads the vehicle. Its result is the report, which is also kept under `report_key_of_vehicle`.
submission vehicle_diagnosis(const std::string& vehicle);

/// Declares the approval gate `clear_codes_gate`. Send it before the first `vehicle_clearing`.
set_gate_request clear_codes_approval();

/// A task that clears the trouble codes once the task `diagnosis` has completed and a person has approved.
submission vehicle_clearing(const std::string& vehicle, const task_id& diagnosis, std::string reason);

} // namespace overwatch
