#include "runtime/vehicles/protocol/message.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"

#include <algorithm>

namespace overwatch::vehicles {

namespace {

/// What stands behind the service of a question and is repeated in the answer.
struct repeated_part {
  size_t size = 0;      ///< bytes; 0: nothing
  bool several = false; ///< a question may have several such parts, of which a unit answers what it has
};

repeated_part repeated_of(uint8_t service) {
  switch (service) {
  case 0x01:
  case 0x06:
  case 0x09:
    return {1, true};
  case 0x02: // parameter and frame
  case 0x22: // identifier
    return {2, true};
  case 0x05:
  case 0x19:
  case 0x21:
    return {1, false};
  default:
    return {};
  }
}

} // namespace

bool is_answer_to(const bytes& question, const bytes& message) {
  if (question.empty() || message.empty())
    return false;
  if (message[0] == refusal)
    return message.size() > 2 && message[1] == question[0];
  if (message[0] != question[0] + answered)
    return false;
  const auto part = repeated_of(question[0]);
  if (part.size == 0 || question.size() == 1)
    return true;
  const auto end = part.several ? question.size() : 2;
  for (size_t i = 1; i < end; i += part.size) {
    const auto size = std::min(part.size, question.size() - i);
    const auto asked = question.begin() + static_cast<std::ptrdiff_t>(i);
    if (message.size() > size && std::equal(asked, asked + static_cast<std::ptrdiff_t>(size), message.begin() + 1))
      return true;
  }
  return false;
}

bool is_pending(const bytes& message) { return message.size() >= 3 && message[0] == refusal && message[2] == 0x78; }

bool only_reads(const bytes& question) { return !question.empty() && is_read_service(question[0]); }

bytes data_of_answer(const bytes& question, const bytes& message) {
  const auto repeated =
    std::min({1 + std::max<size_t>(repeated_of(question[0]).size, 1), question.size(), message.size()});
  return {message.begin() + static_cast<std::ptrdiff_t>(repeated), message.end()};
}

std::string hex_text(const bytes& x) {
  return strings::join(x, "", [](uint8_t byte) { return strings::hex(byte, 2); });
}

std::optional<bytes> read_hex(std::string_view digits) {
  if (digits.size() % 2 != 0)
    return std::nullopt;
  bytes result;
  result.reserve(digits.size() / 2);
  for (size_t i = 0; i < digits.size(); i += 2) {
    const auto byte = read_hex_number(digits.substr(i, 2));
    if (!byte)
      return std::nullopt;
    result.push_back(static_cast<uint8_t>(*byte));
  }
  return result;
}

std::optional<uint32_t> read_hex_number(std::string_view digits) {
  return digits.size() <= 2 * sizeof(uint32_t) ? strings::parse_number<uint32_t>(digits, 16) : std::nullopt;
}

} // namespace overwatch::vehicles
