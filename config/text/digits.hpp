#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Conversions between numbers and their digits, independent of the locale.
namespace overwatch::strings {

/// All of `text` as a number. Nothing if it is empty, is out of range, or has blanks, a `+` or any other rest.
/// An integer takes an optional base. A floating-point number may be `inf` or `nan`.
template <class Number, class... Base>
std::optional<Number> parse_number(std::string_view text, Base... base) {
  Number result{};
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, result, base...);
  return read.ec == std::errc{} && read.ptr == end ? std::optional{result} : std::nullopt;
}

/// The value of the hexadecimal digits at the start of `text`; 0 if there are none, or too many.
inline uint32_t leading_hex(std::string_view text) {
  uint32_t result = 0;
  std::from_chars(text.data(), text.data() + text.size(), result, 16);
  return result;
}

/// Upper-case hexadecimal digits, with leading zeros up to `min_digits`.
inline std::string hex(uint64_t value, size_t min_digits) {
  std::string result;
  for (; value > 0 || result.size() < min_digits; value >>= 4U)
    result.insert(result.begin(), "0123456789ABCDEF"[value & 0xFU]);
  return result;
}

/// Octal digits, with leading zeros up to four, as in the file mode `0644`.
inline std::string octal(uint32_t value) {
  std::string result;
  for (; value > 0 || result.size() < 4; value >>= 3U)
    result.insert(result.begin(), "01234567"[value & 7U]);
  return result;
}

} // namespace overwatch::strings
