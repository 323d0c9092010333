#include "runtime/vehicles/adapters/elm_protocols.hpp"

#include <algorithm>
#include <array>

namespace overwatch::vehicles::elm {

namespace {

constexpr std::array<protocol, 9> protocols{{
  {'1', "SAE J1850 PWM", form::bus::j1850},
  {'2', "SAE J1850 VPW", form::bus::j1850},
  {'3', "ISO 9141-2", form::bus::iso},
  {'4', "ISO 14230-4 (KWP 5BAUD)", form::bus::kwp},
  {'5', "ISO 14230-4 (KWP FAST)", form::bus::kwp},
  {'6', "ISO 15765-4 (CAN 11/500)", form::bus::can_short},
  {'7', "ISO 15765-4 (CAN 29/500)", form::bus::can_long},
  {'8', "ISO 15765-4 (CAN 11/250)", form::bus::can_short},
  {'9', "ISO 15765-4 (CAN 29/250)", form::bus::can_long},
}};

template <class Predicate>
const protocol* find_protocol_if(Predicate fits) {
  const auto* found = std::find_if(protocols.begin(), protocols.end(), fits);
  return found == protocols.end() ? nullptr : found;
}

} // namespace

const protocol* find_protocol(char number) {
  return find_protocol_if([&](const protocol& x) { return x.number == number; });
}

const protocol* find_protocol(std::string_view text) {
  return find_protocol_if([&](const protocol& x) { return text.find(x.name) != std::string_view::npos; });
}

} // namespace overwatch::vehicles::elm
