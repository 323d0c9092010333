#include "runtime/vehicles/protocol/uds_frames.hpp"

#include "runtime/vehicles/tables/parameters.hpp"

#include <algorithm>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t values_group = 0xF4;
constexpr uint8_t first_record = 0x00;
constexpr uint8_t code_parameter = 0x02;

// Cuts identifiers with their values, whose lengths nobody says. Some values may have one byte more: it is one when an
// identifier can stand behind it. There is never a doubt, as 0xF4 is no parameter.
bool cut_values(const bytes& message, size_t at, std::map<uint8_t, bytes>& out) {
  if (at == message.size())
    return !out.empty();
  if (at + 2 >= message.size() || message[at] != values_group)
    return false;
  const auto id = message[at + 1];
  const auto* known = fields_of(id);
  if (known == nullptr || out.count(id) > 0)
    return false;
  const auto* value = message.data() + at + 2;
  const auto shortest = known->needed() + size_t{known->unused};
  const auto longest = shortest + (known->fields.back().optional ? 1 : 0);
  for (auto size = shortest; size <= longest && at + 2 + size <= message.size(); ++size) {
    out[id] = bytes(value, value + size);
    if (cut_values(message, at + 2 + size, out))
      return true;
  }
  out.erase(id);
  return false;
}

// Which of the 32 parameters behind `first` there are; the last bit says that there are more.
bytes mask_of(uint8_t first, const std::map<uint8_t, bytes>& values) {
  bytes result(4, 0);
  for (const auto& [id, value] : values) {
    if (id <= first)
      continue;
    const auto place = std::min(id - first - 1, 31);
    result[static_cast<size_t>(place / 8)] |= static_cast<uint8_t>(0x80 >> place % 8);
  }
  return result;
}

} // namespace

bytes uds_frame_question(const uds_code& code) {
  return {0x19,         0x04,        static_cast<uint8_t>(code.code >> 8), static_cast<uint8_t>(code.code & 0xFF),
          code.failure, first_record};
}

std::optional<uds_frame> uds_frame_of(const bytes& message) {
  // Service, kind, code with failure, status; record, number of values.
  constexpr size_t head = 8;
  if (message.size() <= head || message[0] != 0x59 || message[1] != 0x04 || message[6] != first_record)
    return std::nullopt;
  uds_frame result{static_cast<uint16_t>(message[2] << 8 | message[3]), {}};
  if (!cut_values(message, head, result.values) || (message[7] != 0 && message[7] != result.values.size()))
    return std::nullopt;
  return result;
}

bytes classic_frame_answer(const bytes& question, const uds_frame& frame) {
  if (question.size() != 3 || question[0] != 0x02)
    return {};
  const auto id = question[1];
  bytes result{0x42, id, question[2]};
  bytes value;
  if (id == code_parameter)
    value = {static_cast<uint8_t>(frame.code >> 8), static_cast<uint8_t>(frame.code & 0xFF)};
  else if (id % 0x20 == 0)
    value = mask_of(id, frame.values);
  else if (const auto found = frame.values.find(id); found != frame.values.end())
    value = found->second;
  if (value.empty())
    return {};
  result.insert(result.end(), value.begin(), value.end());
  return result;
}

} // namespace overwatch::vehicles
