#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// What each parameter of service 01 has where: tables, which `readings.cpp` applies to bytes.
namespace overwatch::vehicles {

/// How the number in a message becomes a value: `(raw + shift) * multiply / divide`. Whole numbers up to the division,
/// so that tenths of a degree are 83.4 and not 83.40000000000001.
struct scale {
  std::string_view unit;
  int32_t shift = 0;
  int32_t multiply = 1;
  int32_t divide = 1;
};

/// A text for one value, or for one bit.
struct named_value {
  uint32_t value = 0;
  std::string_view text;
};

enum class field_kind : uint8_t {
  number,
  choice,    ///< one of `names` by its whole value; others mean nothing
  flags,     ///< those of `names` whose bits are set
  code,      ///< of a fault; 0: none
  supported, ///< names of the parameters whose bits are set
  ready,     ///< names of the monitors in four bytes that have finished
  not_ready  ///< and of those that have not
};

/// One reading of a parameter.
struct field {
  std::string name;
  field_kind kind = field_kind::number;
  uint8_t first = 0; ///< byte behind the parameter's id
  uint8_t size = 1;  ///< bytes, the most significant one first
  uint8_t low = 0;   ///< the lowest of its bits, where it has not all of them
  uint8_t bits = 0;  ///< how many; 0: all
  bool is_signed = false;
  scale how;
  uint32_t highest = UINT32_MAX; ///< raw; more means that nothing was measured
  int8_t present_bit = -1;       ///< of the first byte: set when the vehicle has it
  int8_t void_bit = -1;          ///< of the first byte: set when it is not valid now
  bool optional = false;         ///< vehicles leave its bytes out
  std::vector<named_value> names;

  field when(int8_t bit) &&;
  field unless(int8_t bit) &&;
  field up_to(uint32_t raw) &&;
  field may_lack() &&;
};

field u8(std::string name, const scale& how, uint8_t first = 0);
field u16(std::string name, const scale& how, uint8_t first = 0);
field u32(std::string name, const scale& how, uint8_t first = 0);
field s16(std::string name, const scale& how, uint8_t first = 0);
field s32(std::string name, const scale& how, uint8_t first = 0);

/// `bits` bits of a byte as a number.
field part(std::string name, const scale& how, uint8_t first, uint8_t low, uint8_t bits);

field choice(std::string name, std::vector<named_value> names, uint8_t first = 0, uint8_t low = 0, uint8_t bits = 8);
field flags(std::string name, std::vector<named_value> names, uint8_t first = 0);

/// One bit: `on` or `off`.
field lamp(std::string name, uint8_t first, uint8_t bit);

/// Of all `size` bytes together.
field whole(std::string name, field_kind kind, uint8_t size);

struct parameter_fields {
  uint8_t id = 0;
  std::string_view description;
  std::vector<field> fields;
  uint8_t unused = 0; ///< bytes behind the fields

  uint8_t needed() const; ///< bytes without which nothing is read: all but those of `optional` fields and `unused`
};

/// All, by id.
const std::vector<parameter_fields>& parameter_table();

/// Null: there is none.
const parameter_fields* fields_of(uint8_t id);

// The parts of the table, by range of ids.
std::vector<parameter_fields> first_parameters();      ///< 0x00 to 0x60
std::vector<parameter_fields> engine_parameters();     ///< 0x61 to 0x80: with a byte that says what the vehicle has
std::vector<parameter_fields> exhaust_parameters();    ///< 0x81 to 0xB1, and later ones of their kind
std::vector<parameter_fields> propulsion_parameters(); ///< 0xB2 to 0xDA: mostly of batteries and motors

inline constexpr scale in_percent{"%", 0, 100, 255};
inline constexpr scale in_trim{"%", -128, 100, 128};
inline constexpr scale in_torque{"%", -125};
inline constexpr scale in_celsius{"C", -40};
inline constexpr scale in_celsius_tenths{"C", -400, 1, 10};
inline constexpr scale in_kilopascal{"kPa"};
inline constexpr scale in_ten_kilopascal{"kPa", 0, 10};
inline constexpr scale in_kilopascal_32nds{"kPa", 0, 1, 32};
inline constexpr scale in_kilopascal_hundredths{"kPa", 0, 1, 100};
inline constexpr scale in_pascal_quarters{"Pa", 0, 1, 4};
inline constexpr scale in_pascal_twos{"Pa", 0, 2};
inline constexpr scale in_kilometers{"km"};
inline constexpr scale in_kilometer_tenths{"km", 0, 1, 10};
inline constexpr scale in_seconds{"s"};
inline constexpr scale in_minutes{"min"};
inline constexpr scale in_hours{"h"};
inline constexpr scale in_kilometers_per_hour{"km/h"};
inline constexpr scale in_count{""};
inline constexpr scale in_lambda{"", 0, 1, 32768};
inline constexpr scale in_wide_lambda{"", 0, 1, 8192};
inline constexpr scale in_oxygen{"%", 0, 100, 65535};
inline constexpr scale in_ppm{"ppm"};

} // namespace overwatch::vehicles
