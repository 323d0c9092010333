#include "config/text/percent.hpp"

#include "config/text/digits.hpp"

#include <cstdint>

namespace overwatch {

std::string percent_encode(std::string_view text) {
  constexpr std::string_view plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  std::string out;
  for (char c : text)
    if (plain.find(c) != std::string_view::npos)
      out += c;
    else
      out += '%' + strings::hex(static_cast<uint8_t>(c), 2);
  return out;
}

std::optional<std::string> percent_decode(std::string_view text) {
  constexpr size_t sequence_bytes = 3;
  std::string out;
  for (auto at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    out += text.substr(0, at);
    text.remove_prefix(at);
    auto sequence = text.substr(0, sequence_bytes);
    const auto byte = strings::parse_number<uint8_t>(sequence.substr(1), 16).value_or(0);
    if (sequence.size() < sequence_bytes || byte == 0)
      return std::nullopt;
    out += static_cast<char>(byte);
    text.remove_prefix(sequence_bytes);
  }
  return out.append(text);
}

} // namespace overwatch
