#pragma once

#include "messages/task.hpp"

#include <algorithm>
#include <string_view>

namespace overwatch {

/// True if the entry's message contains `text`, ignoring ASCII case. Every entry contains the empty text.
inline bool contains_text(const log_entry& entry, std::string_view text) {
  auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  const auto& message = entry.message;
  return std::ranges::contains_subrange(message, text, [&](char a, char b) { return lower(a) == lower(b); });
}

} // namespace overwatch
