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
  {0x10, "the unit refuses without a reason"},
  {0x11, "the unit does not have this service"},
  {0x12, "the unit does not have this function"},
  {0x13, "the unit does not understand a message of this length"},
  {0x14, "the answer would be too long for the unit"},
  {0x21, "the unit is busy: ask again in some seconds"},
  {0x22, "the conditions are not right: switch the ignition on and the engine off"},
  {0x24, "something else has to be asked first"},
  {0x25, "a part of the vehicle that the unit needs does not answer"},
  {0x26, "a fault keeps the unit from doing this"},
  {0x31, "the unit does not have what was asked for"},
  {0x33, "the unit is locked: this needs the maker's key"},
  {0x34, "the unit is locked: this needs the maker's key"},
  {0x35, "the key is wrong"},
  {0x36, "the unit is locked after too many attempts"},
  {0x37, "the unit is locked for some time after an attempt"},
  {0x72, "the unit could not write to its memory"},
  {0x7E, "the unit does not have this function in its present session"},
  {0x7F, "the unit does not have this service in its present session"},
  {0x81, "the engine runs too fast"},
  {0x82, "the engine runs too slowly"},
  {0x83, "the engine runs: switch it off, with the ignition on"},
  {0x84, "the engine does not run"},
  {0x85, "the engine has not run long enough"},
  {0x86, "it is too hot"},
  {0x87, "it is too cold"},
  {0x88, "the vehicle is too fast"},
  {0x89, "the vehicle is too slow"},
  {0x8A, "the accelerator pedal is pressed too far"},
  {0x8B, "the accelerator pedal is not pressed far enough"},
  {0x8C, "the transmission is not in neutral"},
  {0x8D, "the transmission is not in gear"},
  {0x8F, "the brake pedal is not pressed"},
  {0x90, "the transmission is not in park"},
  {0x91, "the clutch of the torque converter is locked"},
  {0x92, "the voltage is too high"},
  {0x93, "the voltage is too low"},
};

std::string unknown_refusal(uint8_t id) { return "the unit refuses with the reason " + hex_text({id}); }

} // namespace

std::string refusal_of(const bytes& message) {
  if (message.size() < 3 || message[0] != refusal || is_pending(message))
    return {};
  const auto* known = std::find_if(std::begin(refusal_reasons), std::end(refusal_reasons),
                                   [&](const auto& x) { return x.id == message[2]; });
  return known == std::end(refusal_reasons) ? unknown_refusal(message[2]) : std::string{known->text};
}

} // namespace overwatch::vehicles
