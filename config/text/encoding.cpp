#include "config/text/encoding.hpp"

#include <utf8.h>

#include <algorithm>
#include <iterator>

namespace overwatch {

size_t character_size(std::string_view text) {
  constexpr size_t max_character_bytes = 4;
  if (static_cast<unsigned char>(text.front()) < 0x80)
    return 1;
  text = text.substr(0, max_character_bytes);
  const auto* end = text.begin();
  if (utf8::find_invalid(text.begin(), text.end()) != text.begin())
    utf8::unchecked::next(end);
  return static_cast<size_t>(end - text.begin());
}

char32_t first_character(std::string_view text) { return utf8::unchecked::peek_next(text.begin()); }

bool is_utf8(std::string_view text) { return utf8::is_valid(text.begin(), text.end()); }

std::string replace_invalid_utf8(std::string_view text, char32_t replacement) {
  std::string result;
  result.reserve(text.size());
  utf8::replace_invalid(text.begin(), text.end(), std::back_inserter(result), replacement);
  return result;
}

std::string_view without_mark(std::string_view text) {
  return utf8::starts_with_bom(text.begin(), text.end()) ? text.substr(sizeof(utf8::bom)) : text;
}

std::string text_error(std::string_view text, size_t first_line) {
  const auto valid = static_cast<size_t>(utf8::find_invalid(text.begin(), text.end()) - text.begin());
  const auto end = std::min(valid, text.find('\0'));
  if (end == text.size())
    return {};
  auto line = first_line;
  for (size_t i = 0; i < end; ++i)
    line += text[i] == '\n' || (text[i] == '\r' && text[i + 1] != '\n') ? 1U : 0U;
  return "is not UTF-8 text at line " + std::to_string(line) +
         ": save it as UTF-8; PowerShell's `>` writes UTF-16, and Excel needs CSV UTF-8";
}

std::string why_not_utf8(std::string_view text) {
  if (text.starts_with("\x1F\x8B"))
    return "this is gzip data: decompress it first, or set Content-Encoding if it is a request body";
  const auto error = text_error(text);
  return error.empty() ? error : "the input " + error;
}

std::string position_text(std::string_view text, size_t position) {
  position = std::min(position, text.size());
  auto before = text.substr(0, position);
  auto line = 1 + std::count(before.begin(), before.end(), '\n');
  auto start = before.rfind('\n');
  auto column = start == std::string_view::npos ? position + 1 : position - start;
  return "line " + std::to_string(line) + ", column " + std::to_string(column);
}

} // namespace overwatch
