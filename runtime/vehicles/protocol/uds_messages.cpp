#include "runtime/vehicles/protocol/uds_messages.hpp"

#include "runtime/vehicles/protocol/information.hpp"
#include "runtime/vehicles/protocol/message.hpp"

#include <algorithm>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t emissions_group = 0x33;
constexpr uint8_t every_severity = 0xFF;
constexpr uint8_t status_failing = 0x01;
constexpr uint8_t status_pending = 0x04;
constexpr uint8_t status_confirmed = 0x08;
constexpr uint8_t status_lamp = 0x80;

// Service 01's first parameter has moved, and its readiness is said otherwise.
constexpr uint8_t lamp_parameter = 0x01;
constexpr uint8_t readiness_this_drive = 0x41;

// The first of 32 identifiers whose value says which of them there are.
bool lists_identifiers(uint8_t id) { return id % 0x20 == 0; }

bytes ask_identifier(uint8_t group, uint8_t id) { return {0x22, group, id}; }

// What a unit has to say about an identifier; null: nothing.
const bytes* find_identifier(const std::vector<bytes>& messages, uint8_t group, uint8_t id) {
  for (const auto& x : messages)
    if (x.size() > 3 && x[0] == 0x62 && x[1] == group && x[2] == id)
      return &x;
  return nullptr;
}

bytes values_of(const bytes& question, const std::vector<bytes>& messages) {
  bytes result{0x41};
  for (size_t i = 1; i < question.size(); ++i) {
    const auto id = question[i];
    if (id == lamp_parameter) {
      // Only the first byte means what it did: lamp, and number of codes.
      if (const auto* x = find_identifier(messages, 0xF5, id))
        result.insert(result.end(), {id, (*x)[3], 0, 0, 0});
    } else if (const auto* x = find_identifier(messages, 0xF4, id)) {
      result.push_back(id);
      result.insert(result.end(), x->begin() + 3, x->end());
    }
  }
  return result.size() > 1 ? result : bytes{};
}

bytes information_of(uint8_t id, const std::vector<bytes>& messages) {
  const auto* x = find_identifier(messages, 0xF8, id);
  if (!x)
    return {};
  bytes data(x->begin() + 3, x->end());
  bytes result{0x49, id};
  // Public sources do not agree whether the number of pieces stands before them: the length says it.
  if (const auto piece = information_item_of(id).size; piece > 0) {
    if (data.size() % piece == 1)
      data.erase(data.begin());
    if (data.empty() || data.size() % piece != 0)
      return {};
    result.push_back(static_cast<uint8_t>(data.size() / piece));
  }
  result.insert(result.end(), data.begin(), data.end());
  return result;
}

bytes code_list_of(uint8_t service, const std::vector<bytes>& messages) {
  std::vector<uint16_t> codes;
  bool known = false;
  for (const auto& message : messages)
    if (const auto all = uds_codes_of(message)) {
      known = true;
      for (const auto& x : *all)
        if (std::find(codes.begin(), codes.end(), x.code) == codes.end()) // with another kind of failure
          codes.push_back(x.code);
    }
  if (!known)
    return {};
  bytes result{static_cast<uint8_t>(service | 0x40), static_cast<uint8_t>(std::min<size_t>(codes.size(), 0xFF))};
  for (const auto x : codes) {
    result.push_back(static_cast<uint8_t>(x >> 8));
    result.push_back(static_cast<uint8_t>(x & 0xFF));
  }
  return result;
}

// A reason that a unit has, with the service that was meant. Units before J1979-2 are silent when they do not have
// something.
bytes refusal_among(uint8_t service, const std::vector<bytes>& messages) {
  for (const auto& x : messages)
    if (x.size() > 2 && x[0] == refusal && x[2] != 0x11 && x[2] != 0x12 && x[2] != 0x31)
      return {refusal, service, x[2]};
  return {};
}

bytes positive_answer(const bytes& question, const std::vector<bytes>& messages) {
  switch (question[0]) {
  case 0x01:
    return values_of(question, messages);
  case 0x03:
  case 0x07:
  case 0x0A:
    return code_list_of(question[0], messages);
  case 0x04:
    for (const auto& x : messages)
      if (!x.empty() && x[0] == 0x54)
        return {0x44};
    return {};
  case 0x09:
    return question.size() > 1 ? information_of(question[1], messages) : bytes{};
  default:
    return {};
  }
}

} // namespace

bool is_uds_greeting(const bytes& message) {
  return message.size() == 4 && message[0] == 0x62 && message[1] == 0xF8 && message[2] == 0x10 && message[3] == 0x01;
}

std::vector<bytes> uds_questions(const bytes& question) {
  if (question.empty())
    return {};
  std::vector<bytes> result;
  switch (question[0]) {
  case 0x01:
    for (size_t i = 1; i < question.size(); ++i)
      if (question[i] != readiness_this_drive)
        result.push_back(ask_identifier(question[i] == lamp_parameter ? 0xF5 : 0xF4, question[i]));
    return result;
  case 0x03:
    return {{0x19, 0x42, emissions_group, status_confirmed, every_severity}};
  case 0x04:
    return {{0x14, 0xFF, 0xFF, emissions_group}};
  case 0x07:
    return {{0x19, 0x42, emissions_group, status_pending, every_severity}};
  case 0x09:
    if (question.size() > 1 && (lists_identifiers(question[1]) || information_item_of(question[1]).size > 0))
      return {ask_identifier(0xF8, question[1])};
    return {};
  case 0x0A:
    return {{0x19, 0x55, emissions_group}};
  default:
    return {};
  }
}

bytes classic_answer(const bytes& question, const std::vector<bytes>& messages) {
  if (question.empty())
    return {};
  auto result = positive_answer(question, messages);
  return result.empty() ? refusal_among(question[0], messages) : result;
}

std::optional<std::vector<uds_code>> uds_codes_of(const bytes& message) {
  if (message.size() < 5 || message[0] != 0x59 || message[2] != emissions_group)
    return std::nullopt;
  // By mask: severity before each code, and one more byte before all.
  const bool by_mask = message[1] == 0x42;
  if (!by_mask && message[1] != 0x55)
    return std::nullopt;
  const size_t head = by_mask ? 6 : 5;
  const size_t size = by_mask ? 5 : 4;
  if (message.size() < head || (message.size() - head) % size != 0)
    return std::nullopt;
  std::vector<uds_code> result;
  for (auto at = head; at < message.size(); at += size) {
    const auto* x = message.data() + at + (by_mask ? 1 : 0);
    const auto status = x[3];
    result.push_back({static_cast<uint16_t>(x[0] << 8 | x[1]), x[2], (status & status_failing) != 0,
                      (status & status_pending) != 0, (status & status_confirmed) != 0, (status & status_lamp) != 0});
  }
  return result;
}

} // namespace overwatch::vehicles
