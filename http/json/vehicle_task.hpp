#pragma once

#include "messages/task.hpp"

#include <string_view>

namespace overwatch::http {

/// Where a task of type `obd2_diagnostic` has to run, and that nobody else talks with the vehicle meanwhile: as its
/// payload names the vehicle, unless the task says something else itself. Other tasks stay as they are.
void place_vehicle_task(std::string_view payload, task_spec& spec);

} // namespace overwatch::http
