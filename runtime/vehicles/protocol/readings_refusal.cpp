#include "runtime/vehicles/protocol/readings.hpp"

#include "runtime/vehicles/protocol/message.hpp"

#include <algorithm>
#include <iterator>

/// Why a control unit does not do what it was asked for.
namespace overwatch::vehicles {

namespace {

struct refusal_reason {
  uint8_t id;
  std::string_view text;
};

constexpr refusal_reason refusal_reasons[] = {
  {0x10, "the ECU rejected the request without a reason"},
  {0x11, "the ECU does not support this service"},
  {0x12, "the ECU does not support this sub-function"},
  {0x13, "incorrect message length or format"},
  {0x14, "the response would be too long"},
  {0x21, "the ECU is busy: try again in a few seconds"},
  {0x22, "conditions not correct: turn the ignition on and the engine off"},
  {0x24, "request sequence error: another request must come first"},
  {0x25, "a component that the ECU needs does not respond"},
  {0x26, "a fault prevents the ECU from executing the request"},
  {0x31, "the request is out of range for the ECU"},
  {0x33, "security access denied: the manufacturer's key is required"},
  {0x34, "authentication with the manufacturer's key is required"},
  {0x35, "invalid security key"},
  {0x36, "the ECU is locked after too many attempts"},
  {0x37, "the ECU is temporarily locked after an attempt"},
  {0x72, "the ECU could not write to its memory"},
  {0x7E, "the ECU does not support this sub-function in the active session"},
  {0x7F, "the ECU does not support this service in the active session"},
  {0x81, "the engine speed is too high"},
  {0x82, "the engine speed is too low"},
  {0x83, "the engine is running: turn it off and leave the ignition on"},
  {0x84, "the engine is not running"},
  {0x85, "the engine has not run long enough"},
  {0x86, "the temperature is too high"},
  {0x87, "the temperature is too low"},
  {0x88, "the vehicle speed is too high"},
  {0x89, "the vehicle speed is too low"},
  {0x8A, "the accelerator pedal is pressed too far"},
  {0x8B, "the accelerator pedal is not pressed far enough"},
  {0x8C, "the transmission is not in neutral"},
  {0x8D, "the transmission is not in gear"},
  {0x8F, "the brake pedal is not pressed"},
  {0x90, "the transmission is not in park"},
  {0x91, "the torque converter clutch is locked"},
  {0x92, "the voltage is too high"},
  {0x93, "the voltage is too low"},
};

std::string unknown_refusal(uint8_t id) { return "the ECU sent negative response code " + hex_text({id}); }

} // namespace

std::string refusal_of(const bytes& message) {
  if (message.size() < 3 || message[0] != refusal || is_pending(message))
    return {};
  const auto* known = std::find_if(std::begin(refusal_reasons), std::end(refusal_reasons),
                                   [&](const auto& x) { return x.id == message[2]; });
  return known == std::end(refusal_reasons) ? unknown_refusal(message[2]) : std::string{known->text};
}

} // namespace overwatch::vehicles
