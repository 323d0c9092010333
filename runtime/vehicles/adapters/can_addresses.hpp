#pragma once

#include <cstdint>

/// Who is who on a CAN bus (ISO 15765-4). Addresses have 11 or 29 bits; a bus uses one kind.
namespace overwatch::vehicles {

enum class can_width : uint8_t { bits_11, bits_29 };

/// Where all control units hear a question: 0x7DF, 0x18DB33F1.
uint32_t address_of_all(can_width width);

/// Where a unit hears questions that answers with `unit`: 0x7E0 of 0x7E8, 0x18DA10F1 of 0x18DAF110.
uint32_t question_address(uint32_t unit);

can_width width_of(uint32_t unit);

} // namespace overwatch::vehicles
