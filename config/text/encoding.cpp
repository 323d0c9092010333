#include "config/text/encoding.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <optional>

namespace overwatch {

namespace {

constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";
constexpr std::string_view little_endian_mark = "\xFF\xFE";
constexpr std::string_view big_endian_mark = "\xFE\xFF";
constexpr std::string_view gzip_mark = "\x1F\x8B";

constexpr char32_t first_surrogate = 0xD800, second_surrogate = 0xDC00, after_surrogates = 0xE000;

void append_character(std::string& out, char32_t c) {
  auto add = [&out](char32_t byte) { out += static_cast<char>(byte); };
  if (c < 0x80) {
    add(c);
  } else if (c < 0x800) {
    add(0xC0 | c >> 6);
    add(0x80 | (c & 0x3F));
  } else if (c < 0x10000) {
    add(0xE0 | c >> 12);
    add(0x80 | (c >> 6 & 0x3F));
    add(0x80 | (c & 0x3F));
  } else {
    add(0xF0 | c >> 18);
    add(0x80 | (c >> 12 & 0x3F));
    add(0x80 | (c >> 6 & 0x3F));
    add(0x80 | (c & 0x3F));
  }
}

// Nothing when a byte or half of a pair is missing.
std::optional<std::string> from_utf16(std::string_view text, bool little_endian) {
  if (text.size() % 2 != 0)
    return std::nullopt;
  auto unit = [&](size_t at) {
    auto low = static_cast<unsigned char>(text[at + (little_endian ? 0 : 1)]);
    auto high = static_cast<unsigned char>(text[at + (little_endian ? 1 : 0)]);
    return static_cast<char32_t>(high << 8 | low);
  };
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); i += 2) {
    auto c = unit(i);
    if (c >= first_surrogate && c < after_surrogates) {
      i += 2;
      auto second = i < text.size() ? unit(i) : 0;
      if (c >= second_surrogate || second < second_surrogate || second >= after_surrogates)
        return std::nullopt;
      c = 0x10000 + ((c - first_surrogate) << 10) + (second - second_surrogate);
    }
    append_character(out, c);
  }
  return out;
}

// ASCII in UTF-16 has a byte 0 beside each character.
bool looks_like_utf16(std::string_view text) { return text.size() >= 2 && (text[0] == '\0') != (text[1] == '\0'); }

bool is_ascii(const char* eight_bytes) {
  uint64_t all = 0;
  std::memcpy(&all, eight_bytes, sizeof(all));
  return (all & 0x8080808080808080) == 0;
}

// The front that is UTF-8.
size_t utf8_size(std::string_view text) {
  size_t good = 0;
  while (good < text.size()) {
    while (text.size() - good >= sizeof(uint64_t) && is_ascii(text.data() + good))
      good += sizeof(uint64_t);
    if (good == text.size())
      break;
    auto size = character_size(text.substr(good));
    if (size == 0)
      break;
    good += size;
  }
  return good;
}

} // namespace

size_t character_size(std::string_view text) {
  auto at = [&](size_t i) { return static_cast<unsigned char>(text[i]); };
  auto first = at(0);
  size_t size = first < 0x80 ? 1 : first < 0xC2 ? 0 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : first < 0xF5 ? 4 : 0;
  if (size > text.size())
    return 0;
  for (size_t i = 1; i < size; ++i)
    if ((at(i) & 0xC0) != 0x80)
      return 0;
  bool is_wrong = (first == 0xE0 && at(1) < 0xA0) || (first == 0xED && at(1) > 0x9F) // too long; a surrogate
                  || (first == 0xF0 && at(1) < 0x90) || (first == 0xF4 && at(1) > 0x8F);
  return is_wrong ? 0 : size;
}

bool is_utf8(std::string_view text) { return utf8_size(text) == text.size(); }

std::string_view without_mark(std::string_view text) {
  return text.starts_with(utf8_mark) ? text.substr(utf8_mark.size()) : text;
}

std::string why_not_utf8(std::string_view text) {
  if (text.starts_with(little_endian_mark) || text.starts_with(big_endian_mark) || looks_like_utf16(text))
    return "this is UTF-16, and UTF-8 is expected";
  if (text.starts_with(gzip_mark))
    return "this is gzip data: decompress it first, or set Content-Encoding if it is a request body";
  auto good = utf8_size(text);
  if (good == text.size())
    return {};
  auto byte = static_cast<unsigned char>(text[good]);
  char shown[8];
  std::snprintf(shown, sizeof(shown), "0x%02X", byte);
  auto out = "the byte " + std::string{shown} + " at " + position_text(text, good) + " is not UTF-8";
  if (byte < 0xA0)
    return out;
  out += ": it would be \"";
  append_character(out, byte);
  return out + "\" in Latin-1 or Windows-1252, so save or send the text as UTF-8";
}

std::string make_utf8(std::string& text) {
  auto little_endian = text.starts_with(little_endian_mark);
  if (little_endian || text.starts_with(big_endian_mark)) {
    auto converted = from_utf16(std::string_view{text}.substr(little_endian_mark.size()), little_endian);
    if (!converted)
      return "this is UTF-16 with an invalid character: save it as UTF-8";
    text = std::move(*converted);
    return {};
  }
  if (text.starts_with(utf8_mark))
    text.erase(0, utf8_mark.size());
  return why_not_utf8(text);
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
