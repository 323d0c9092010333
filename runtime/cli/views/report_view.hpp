#pragma once

#include "runtime/cli/render/console.hpp"

#include <boost/json/value.hpp>
#include <string>

/// How vehicles look to people.
namespace overwatch::cli {

/// What came of a task of type `obd2_diagnostic`, or of the same done without a node: a report, codes that were
/// cleared, what an adapter said. False: `result` is nothing of that.
bool print_vehicle(const console& console, const boost::json::value& result);

/// A value of a vehicle for a table: numbers with three decimals at most, several texts with commas between.
std::string vehicle_value(const boost::json::value& value);

} // namespace overwatch::cli
