#include "runtime/vehicles/protocol/session.hpp"

#include "runtime/vehicles/protocol/readings.hpp"
#include "runtime/vehicles/protocol/report.hpp"
#include "runtime/vehicles/protocol/session_conversation.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t clear_codes = 0x04;

/// The highest value that a unit has for a parameter of one or two bytes; none: nobody said any.
std::optional<unsigned> highest_of(conversation& with, uint8_t parameter) {
  std::optional<unsigned> result;
  for (const auto& x : with.read_parameters({parameter})) {
    unsigned value = 0;
    for (size_t i = 2; i < x.message.size(); ++i)
      value = value << 8U | x.message[i];
    result = std::max(result.value_or(0), value);
  }
  return result;
}

/// Of a parameter that tells of motion. Asked twice: one answer can be lost. `is_lost`: some unit has it, and none
/// said.
std::optional<unsigned> motion_of(conversation& with, uint8_t parameter, bool& is_lost) {
  auto result = highest_of(with, parameter);
  if (!result && with.is_announced(parameter)) {
    result = highest_of(with, parameter);
    is_lost = is_lost || !result;
  }
  return result;
}

/// Why codes cannot be cleared now; empty: engine and vehicle stand still. What nobody measures counts as not known.
std::string fault_of_motion(conversation& with) {
  bool is_lost = false;
  const auto speed = motion_of(with, vehicle_speed, is_lost);
  if (speed.value_or(0) > 0)
    return "the vehicle is moving: stop it, turn the engine off and the ignition on, then clear the codes";
  const auto turns = motion_of(with, engine_speed, is_lost);
  if (turns.value_or(0) > 0)
    return "the engine is running: turn it off and the ignition on, then clear the codes";
  // Hybrids drive with an engine that stands still; electric vehicles have a speed, and no engine that could run.
  if (is_lost || (!turns && !speed))
    return "no ECU reports whether the engine is off and the vehicle is stationary, so nothing was cleared: turn the "
           "ignition off and on, and try again";
  return {};
}

} // namespace

session_outcome session::clear() {
  auto& with = *with_;
  if (!with.connect())
    return {with.state(), with.problem(), {}};
  with.tell(20, "checking that the engine is off");
  auto fault = fault_of_motion(with);
  if (with.state() != connection::connected)
    return {with.state(), with.problem(), {}};
  if (!fault.empty())
    return {connection::connected, std::move(fault), {}};
  if (with.options().stop && with.options().stop())
    return {connection::stopped, "stopped before anything was cleared", {}};
  with.tell(40, "clearing trouble codes");
  session_outcome result;
  boost::json::array units;
  size_t cleared = 0;
  for (const auto& x : with.ask({clear_codes})) {
    boost::json::object unit;
    if (x.unit != 0)
      unit["unit"] = unit_text(x.unit);
    const auto is_cleared = is_answer(x, clear_codes);
    unit["cleared"] = is_cleared;
    if (is_cleared) {
      ++cleared;
    } else if (const auto reason = refusal_of(x.message); !reason.empty()) {
      unit["problem"] = reason;
      result.problem += (result.problem.empty() ? "" : "; ") + ("ECU " + unit_text(x.unit)) + " refused: " + reason;
    }
    units.emplace_back(std::move(unit));
  }
  if (units.empty()) {
    result.problem = "no ECU responded, so it is unknown whether the codes were cleared: read them again; the request "
                     "is not retried automatically";
  } else if (cleared == 0 && result.problem.empty()) {
    result.problem = "no ECU confirmed that it cleared its codes: read them again";
  }
  result.result["control_units"] = std::move(units);
  with.tell(70, "reading remaining trouble codes");
  read_all_codes(with, result.result);
  if (with.state() != connection::connected) {
    result.state = with.state();
    result.problem +=
      (result.problem.empty() ? "the codes were cleared but could not be read afterwards: " : "; ") + with.problem();
  }
  with.tell(100, cleared > 0 ? "trouble codes cleared" : "nothing was cleared");
  return result;
}

} // namespace overwatch::vehicles
