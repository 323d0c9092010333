#include "runtime/vehicles/protocol/readings.hpp"

/// The monitors of a vehicle, as 0101 and 0141 tell them.
namespace overwatch::vehicles {

namespace {

// By bit; empty: reserved.
constexpr std::string_view common_monitors[] = {"misfire", "fuel_system", "components"};
constexpr std::string_view spark_monitors[] = {
  "catalyst",
  "heated_catalyst",
  "evaporative_system",
  "secondary_air",
  "air_conditioning_or_particulate_filter", // which of them depends on the vehicle's age
  "oxygen_sensor",
  "oxygen_sensor_heater",
  "egr_or_valve_timing"};
constexpr std::string_view diesel_monitors[] = {
  "hydrocarbon_catalyst", "nox_aftertreatment", "", "boost_pressure", "", "exhaust_gas_sensor",
  "particulate_filter",   "egr_or_valve_timing"};

} // namespace

std::optional<readiness_report> readiness_of(const bytes& message) {
  if (message.size() < 6 || message[0] != 0x41 || (message[1] != 0x01 && message[1] != 0x41))
    return std::nullopt;
  readiness_report result;
  // In this drive: the first byte is reserved.
  const uint8_t lamp_and_codes = message[1] == 0x01 ? message[2] : 0;
  result.lamp = (lamp_and_codes & 0x80) != 0;
  result.codes = lamp_and_codes & 0x7F;
  result.diesel = (message[3] & 0x08) != 0;
  // A monitor that is there has its bit in one half, and while it is not ready in the other one, too.
  for (size_t i = 0; i < 3; ++i)
    if ((message[3] >> i & 1) != 0)
      result.monitors.push_back({common_monitors[i], (message[3] >> (i + 4) & 1) == 0});
  const auto* others = result.diesel ? diesel_monitors : spark_monitors;
  for (size_t i = 0; i < 8; ++i)
    if ((message[4] >> i & 1) != 0 && !others[i].empty())
      result.monitors.push_back({others[i], (message[5] >> i & 1) == 0});
  return result;
}

} // namespace overwatch::vehicles
