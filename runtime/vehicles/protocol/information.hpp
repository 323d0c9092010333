#pragma once

#include <cstddef>
#include <cstdint>

/// What service 09 tells of a vehicle, by id.
namespace overwatch::vehicles {

/// Texts and numbers of one length.
struct information_item {
  size_t size = 0;      ///< bytes; 0: the length is not known
  bool several = false; ///< a unit may have more than one
};

constexpr information_item information_item_of(uint8_t id) {
  switch (id) {
  case 0x02: // vehicle identification number
    return {17, false};
  case 0x04: // calibration ids
    return {16, true};
  case 0x06: // their numbers
    return {4, true};
  case 0x0A: // name of the unit
    return {20, false};
  default:
    return {};
  }
}

} // namespace overwatch::vehicles
