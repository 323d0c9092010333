#pragma once

#include "runtime/tasks/obd2/buses.hpp"

#include "config/settings/settings.hpp"

#include <map>
#include <memory>
#include <string>

namespace overwatch::obd2 {

/// What a node gives the tasks of its vehicles.
struct diagnostic_options {
  std::string node;                                 ///< its name
  std::map<std::string, vehicle_settings> vehicles; ///< whose adapters it has
  std::shared_ptr<buses> adapters;
};

} // namespace overwatch::obd2
