#pragma once

#include "config/vehicles/pid_average.hpp"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace overwatch::vehicles {

/// What was learned of a vehicle, and makes the next conversation short. Kept by who owns the adapter. Another vehicle
/// on the same adapter is noticed, and forgets it.
struct vehicle_memory {
  std::string protocol; ///< as `channel::protocol()` says it
  std::string vin;
  std::vector<uint32_t> units;                         ///< that answer
  std::map<uint32_t, std::vector<uint8_t>> parameters; ///< of service 01, by unit
  bool one_by_one = false;                             ///< it does not answer to several parameters in one question
  std::map<std::string, pid_history> averages{};       ///< by user-defined PID; only in this process
};

/// {"protocol": ..., "vin": ..., "units": ["7E8"], "parameters": {"7E8": ["0C", "0D"]}}; what is not known is absent.
boost::json::object to_json(const vehicle_memory& x);

/// Of what `to_json` gave. What cannot be read is not known: it is learned again.
vehicle_memory memory_of(const boost::json::value& x);

/// An address as people write it: `7E8`, `18DAF110`, `10`.
std::string unit_text(uint32_t address);

} // namespace overwatch::vehicles
