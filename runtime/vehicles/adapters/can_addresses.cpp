#include "runtime/vehicles/adapters/can_addresses.hpp"

namespace overwatch::vehicles {

namespace {

constexpr uint32_t largest_short_address = 0x7FF;

} // namespace

uint32_t address_of_all(can_width width) { return width == can_width::bits_11 ? 0x7DF : 0x18DB33F1; }

uint32_t question_address(uint32_t unit) {
  if (width_of(unit) == can_width::bits_11)
    return unit - 8;
  return 0x18DA00F1 | (unit & 0xFF) << 8;
}

can_width width_of(uint32_t unit) { return unit <= largest_short_address ? can_width::bits_11 : can_width::bits_29; }

} // namespace overwatch::vehicles
