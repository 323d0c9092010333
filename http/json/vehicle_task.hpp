#pragma once

#include "messages/task.hpp"

#include <boost/json/value.hpp>

namespace overwatch::http {

/// Where a task of type `obd2_diagnostic` has to run, and that nobody else talks with the vehicle meanwhile: as its
/// payload names the vehicle, unless the task says something else itself. Other tasks stay as they are.
void place_vehicle_task(const boost::json::value& payload, task_spec& spec);

} // namespace overwatch::http
