#pragma once

#include "messages/gate.hpp"
#include "messages/requests.hpp"
#include "messages/vehicle_places.hpp"

#include <string>

/// The requests behind `POST /vehicles/{name}/diagnose` and `/clear`. Their tasks run on the node that has the
/// vehicle's adapter, through its OBD2 bus actor. All functions are thread-safe.
namespace overwatch {

/// A task that reads the vehicle. Its result is the report, which is also kept under `report_key_of_vehicle`.
/// A vehicle that is named by its edge node needs its `place` from `client::vehicles`.
submission vehicle_diagnosis(const std::string& vehicle, const vehicle_place& place = {});

/// Declares the approval gate `clear_codes_gate`. Send it before the first `vehicle_clearing`.
set_gate_request clear_codes_approval();

/// A task that clears the trouble codes once the task `diagnosis` has completed and a person has approved.
submission vehicle_clearing(const std::string& vehicle, const task_id& diagnosis, std::string reason);

} // namespace overwatch
