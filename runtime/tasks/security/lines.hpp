#pragma once

#include "config/text/glob.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

/// Cutting the text of configuration files.
namespace overwatch::security {

/// Calls `take(std::string_view)` for each line, without its end.
template <class Take>
void for_each_line(std::string_view text, Take take) {
  while (!text.empty()) {
    auto end = text.find('\n');
    auto line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (!line.empty() && line.back() == '\r')
      line.remove_suffix(1);
    take(line);
  }
}

inline constexpr std::string_view blanks = " \t\r\n\f\v";

/// The parts between `separator`, also empty ones.
inline std::vector<std::string_view> split(std::string_view text, char separator) {
  return strings::split<std::string_view>(text, {&separator, 1});
}

/// The words between blanks.
inline std::vector<std::string_view> words_of(std::string_view text) {
  return strings::words<std::string_view>(text, blanks);
}

/// True when all of `text` fits a pattern of `*` (any characters) and `?` (one). Takes time like the product of both
/// lengths.
inline bool matches(std::string_view pattern, std::string_view text) {
  return fits_wildcards(pattern, text, pattern_unit::byte);
}

} // namespace overwatch::security
