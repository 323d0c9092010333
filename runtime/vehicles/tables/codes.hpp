#pragma once

#include <string_view>

/// What `description_of` knows: a part and its faults in one row, so that thousands of codes fit on some pages.
///
/// - `0100 air flow sensor (MAF) A|erlhi`: P0100 to P0104, one code for each letter of `code_faults` in codes.cpp.
/// - `0301x9 Cylinder #1 misfires`: P0301 to P0309. The number or letter behind a # counts up.
/// - `0264x3 injector of cylinder #2|LH`: three cylinders with two codes each.
///
/// A row without letters is a whole text. Rows are sorted; a line feed stands before and behind each of them.
namespace overwatch::vehicles {

extern const std::string_view body_codes;              ///< B00 and B01
extern const std::string_view chassis_codes;           ///< C00 to C06
extern const std::string_view engine_codes;            ///< P00 to P06
extern const std::string_view transmission_codes;      ///< P07 to P09
extern const std::string_view electric_codes;          ///< P0A to P0E
extern const std::string_view more_engine_codes;       ///< P20 to P26
extern const std::string_view more_transmission_codes; ///< P27 and P28
extern const std::string_view powertrain_codes;        ///< P2A to P2E
extern const std::string_view cylinder_codes;          ///< P34
extern const std::string_view network_codes;           ///< U00 to U09
extern const std::string_view power_codes;             ///< U30 and U35

} // namespace overwatch::vehicles
