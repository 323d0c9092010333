#include "runtime/vehicles/protocol/readings.hpp"

#include "config/text/strings.hpp"
#include "runtime/vehicles/protocol/information.hpp"
#include "runtime/vehicles/protocol/message.hpp"

#include <algorithm>

/// What service 09 tells of a vehicle and its control units.
namespace overwatch::vehicles {

namespace {

constexpr uint8_t information = 0x49;
constexpr uint8_t calibration_number = 0x06;
constexpr size_t line_size = 7; // of buses before CAN: service, id, number of the line, four bytes

// `49 02 01 00 00 00 31`, `49 02 02 44 34 47 50`, ... one behind the other.
bool is_in_lines(const bytes& message) {
  if (message.size() <= line_size || message.size() % line_size != 0)
    return false;
  for (size_t i = 0; i < message.size() / line_size; ++i) {
    const auto* line = &message[i * line_size];
    if (line[0] != information || line[1] != message[1] || line[2] != i + 1)
      return false;
  }
  return true;
}

// Without service, id and count.
bytes content_of_information(const bytes& message) {
  if (!is_in_lines(message))
    return {message.begin() + 3, message.end()};
  bytes result;
  for (size_t i = 0; i < message.size(); i += line_size)
    result.insert(result.end(), message.begin() + static_cast<std::ptrdiff_t>(i) + 3,
                  message.begin() + static_cast<std::ptrdiff_t>(i + line_size));
  return result;
}

// Zeros fill texts up, before, between and behind their parts. Empty: other bytes are no text.
std::string text_without_padding(const uint8_t* from, size_t size) {
  std::string result;
  for (size_t i = 0; i < size; ++i) {
    if (from[i] == 0 || from[i] == 0xFF)
      continue;
    if (from[i] < 0x20 || from[i] > 0x7E)
      return {};
    result += static_cast<char>(from[i]);
  }
  return std::string{strings::trim(result, " ")};
}

} // namespace

std::vector<std::string> texts_of_information(const bytes& message) {
  if (message.size() < 4 || message[0] != information || message[1] % 32 == 0)
    return {};
  const auto content = content_of_information(message);
  const auto [size, several] = information_item_of(message[1]);
  if (!several) {
    auto text = text_without_padding(content.data(), content.size());
    return text.empty() ? std::vector<std::string>{} : std::vector<std::string>{std::move(text)};
  }
  std::vector<std::string> result;
  for (size_t i = 0; i + size <= content.size(); i += size) { // less is padding
    const auto* from = &content[i];
    auto text = message[1] == calibration_number ? hex_text({from, from + size}) : text_without_padding(from, size);
    if (!text.empty())
      result.push_back(std::move(text));
  }
  return result;
}

std::string text_of_information(const bytes& message) { return strings::join(texts_of_information(message), ", "); }

bool is_vin(std::string_view x) {
  return x.size() == 17 && std::all_of(x.begin(), x.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z' && c != 'I' && c != 'O' && c != 'Q');
         });
}

} // namespace overwatch::vehicles
