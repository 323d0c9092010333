#include "runtime/vehicles/tables/parameters.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch::vehicles {

field field::when(int8_t bit) && {
  present_bit = bit;
  return std::move(*this);
}

field field::unless(int8_t bit) && {
  void_bit = bit;
  return std::move(*this);
}

field field::up_to(uint32_t raw) && {
  highest = raw;
  return std::move(*this);
}

field field::may_lack() && {
  optional = true;
  return std::move(*this);
}

namespace {

field plain_number(std::string name, const scale& how, uint8_t first, uint8_t size, bool is_signed) {
  field result;
  result.name = std::move(name);
  result.first = first;
  result.size = size;
  result.is_signed = is_signed;
  result.how = how;
  return result;
}

std::vector<parameter_fields> whole_table() {
  auto result = first_parameters();
  for (auto* part_of_table : {&engine_parameters, &exhaust_parameters, &propulsion_parameters}) {
    auto next = part_of_table();
    result.insert(result.end(), std::make_move_iterator(next.begin()), std::make_move_iterator(next.end()));
  }
  std::sort(result.begin(), result.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return result;
}

} // namespace

field u8(std::string name, const scale& how, uint8_t first) {
  return plain_number(std::move(name), how, first, 1, false);
}

field u16(std::string name, const scale& how, uint8_t first) {
  return plain_number(std::move(name), how, first, 2, false);
}

field u32(std::string name, const scale& how, uint8_t first) {
  return plain_number(std::move(name), how, first, 4, false);
}

field s16(std::string name, const scale& how, uint8_t first) {
  return plain_number(std::move(name), how, first, 2, true);
}

field s32(std::string name, const scale& how, uint8_t first) {
  return plain_number(std::move(name), how, first, 4, true);
}

field part(std::string name, const scale& how, uint8_t first, uint8_t low, uint8_t bits) {
  auto result = u8(std::move(name), how, first);
  result.low = low;
  result.bits = bits;
  return result;
}

field choice(std::string name, std::vector<named_value> names, uint8_t first, uint8_t low, uint8_t bits) {
  auto result = part(std::move(name), {}, first, low, bits);
  result.kind = field_kind::choice;
  result.names = std::move(names);
  return result;
}

field flags(std::string name, std::vector<named_value> names, uint8_t first) {
  auto result = u8(std::move(name), {}, first);
  result.kind = field_kind::flags;
  result.names = std::move(names);
  return result;
}

field lamp(std::string name, uint8_t first, uint8_t bit) {
  return choice(std::move(name), {{0, "off"}, {1, "on"}}, first, bit, 1);
}

field whole(std::string name, field_kind kind, uint8_t size) {
  field result;
  result.name = std::move(name);
  result.kind = kind;
  result.size = size;
  return result;
}

uint8_t parameter_fields::needed() const {
  uint8_t result = 0;
  for (const auto& x : fields)
    if (!x.optional)
      result = std::max<uint8_t>(result, x.first + x.size);
  return result;
}

const std::vector<parameter_fields>& parameter_table() {
  static const auto result = whole_table();
  return result;
}

const parameter_fields* fields_of(uint8_t id) {
  const auto& table = parameter_table();
  const auto found =
    std::lower_bound(table.begin(), table.end(), id, [](const auto& x, uint8_t y) { return x.id < y; });
  return found != table.end() && found->id == id ? &*found : nullptr;
}

} // namespace overwatch::vehicles
