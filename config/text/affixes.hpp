#pragma once

#include <string_view>

/// Tests for a prefix or a suffix, which `std::string_view` has only since C++20.
namespace overwatch::strings {

inline bool starts_with(std::string_view text, std::string_view prefix) {
  return text.substr(0, prefix.size()) == prefix;
}

inline bool ends_with(std::string_view text, std::string_view suffix) {
  return text.size() >= suffix.size() && text.substr(text.size() - suffix.size()) == suffix;
}

} // namespace overwatch::strings
