#include "runtime/cli/render/text.hpp"

#include "config/text/encoding.hpp"
#include "runtime/cli/render/local_time.hpp"

#include <chrono>
#include <format>
#include <array>
#include <cmath>
#include <cstdio>

namespace overwatch::cli {

namespace {

constexpr double longest_duration_s = 100.0 * 365 * 86'400;

struct code_point {
  char32_t value = 0;
  size_t bytes = 1;
  bool valid = false;
};

// The first character of `text` (not empty); overlong forms, surrogates and cut sequences are invalid.
code_point decode(std::string_view text) {
  const auto size = character_size(text);
  if (size == 0)
    return {static_cast<unsigned char>(text.front()), 1, false};
  return {first_character(text), size, true};
}

bool turns_direction(char32_t c) {
  return c == 0x061C || c == 0x200E || c == 0x200F || (c >= 0x202A && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

bool is_line_break(char32_t c) { return c == 0x2028 || c == 0x2029; }

size_t width_of(char32_t c) {
  if ((c >= 0x300 && c <= 0x36F) || (c >= 0x200B && c <= 0x200D) || (c >= 0x20D0 && c <= 0x20FF) ||
      (c >= 0xFE00 && c <= 0xFE0F) || c == 0xFEFF)
    return 0;
  const bool wide = (c >= 0x1100 && c <= 0x115F) || (c >= 0x2E80 && c <= 0xA4CF && c != 0x303F) ||
                    (c >= 0xAC00 && c <= 0xD7A3) || (c >= 0xF900 && c <= 0xFAFF) || (c >= 0xFE30 && c <= 0xFE6F) ||
                    (c >= 0xFF00 && c <= 0xFF60) || (c >= 0xFFE0 && c <= 0xFFE6) || (c >= 0x1F300 && c <= 0x1F64F) ||
                    (c >= 0x1F680 && c <= 0x1F6FF) || (c >= 0x1F900 && c <= 0x1FAFF) || (c >= 0x20000 && c <= 0x3FFFD);
  return wide ? 2 : 1;
}

template <class... Ts>
std::string formatted(const char* format, Ts... values) {
  std::array<char, 64> buffer{};
  const int length = std::snprintf(buffer.data(), buffer.size(), format, values...);
  return std::string{buffer.data(), static_cast<size_t>(length)};
}

// `2026-11-22T05:06:16Z`, which every node reads.
bool is_api_time(std::string_view text) {
  constexpr size_t shortest = 20;
  return text.size() >= shortest && text[10] == 'T' && text.back() == 'Z';
}

} // namespace

std::string printable(std::string_view text) {
  std::string result;
  result.reserve(text.size());
  while (!text.empty()) {
    const auto c = decode(text);
    if (!c.valid || c.value < 0x20 || (c.value >= 0x7F && c.value <= 0x9F)) {
      if (c.value == '\n')
        result += "\\n";
      else if (c.value == '\t')
        result += "\\t";
      else if (c.value == '\r')
        result += "\\r";
      else
        result += formatted("\\x%02x", static_cast<unsigned>(c.value));
    } else if (turns_direction(c.value) || is_line_break(c.value)) {
      result += formatted("\\u%04x", static_cast<unsigned>(c.value));
    } else {
      result += text.substr(0, c.bytes);
    }
    text.remove_prefix(c.bytes);
  }
  return result;
}

size_t display_width(std::string_view text) {
  size_t result = 0;
  while (!text.empty()) {
    const auto c = decode(text);
    result += width_of(c.value);
    text.remove_prefix(c.bytes);
  }
  return result;
}

std::string_view front_columns(std::string_view text, size_t width) {
  size_t used = 0;
  size_t bytes = 0;
  while (bytes < text.size()) {
    const auto c = decode(text.substr(bytes));
    if (used + width_of(c.value) > width)
      break;
    used += width_of(c.value);
    bytes += c.bytes;
  }
  return text.substr(0, bytes);
}

std::string cut(std::string_view text, size_t width) {
  if (display_width(text) <= width)
    return std::string{text};
  return width == 0 ? std::string{} : std::string{front_columns(text, width - 1)} + "…";
}

std::string pad(std::string_view text, size_t width, bool right_aligned) {
  const auto have = display_width(text);
  const std::string space(have < width ? width - have : 0, ' ');
  return right_aligned ? space + std::string{text} : std::string{text} + space;
}

std::string format_duration(double seconds) {
  if (!std::isfinite(seconds))
    return "-";
  if (seconds < 0)
    return "-" + format_duration(-seconds);
  if (seconds < 0.0009995)
    return formatted("%.0f us", seconds * 1e6);
  if (seconds < 0.9995)
    return formatted("%.0f ms", seconds * 1e3);
  if (seconds < 9.995)
    return formatted("%.2f s", seconds);
  if (seconds < 59.95)
    return formatted("%.1f s", seconds);
  const auto whole = static_cast<uint64_t>(std::min(seconds, longest_duration_s) + 0.5);
  const auto part = [](uint64_t x) { return static_cast<unsigned long long>(x); };
  if (whole < 3600)
    return formatted("%llum %02llus", part(whole / 60), part(whole % 60));
  if (whole < 86'400)
    return formatted("%lluh %02llum", part(whole / 3600), part(whole / 60 % 60));
  return formatted("%llud %02lluh", part(whole / 86'400), part(whole / 3600 % 24));
}

std::string format_bytes(double bytes) {
  constexpr std::array<const char*, 6> units{"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  size_t unit = 0;
  while (bytes >= 1024 && unit + 1 < units.size()) {
    bytes /= 1024;
    ++unit;
  }
  return formatted(unit == 0 || bytes >= 100 ? "%.0f %s" : "%.1f %s", bytes, units[unit]);
}

std::string format_count(uint64_t count) {
  auto result = std::to_string(count);
  for (auto place = static_cast<ptrdiff_t>(result.size()) - 3; place > 0; place -= 3)
    result.insert(static_cast<size_t>(place), ",");
  return result;
}

std::string format_time(timestamp time) { return std::format("{:%FT%TZ}", time); }

std::string short_time(std::string_view api_time) {
  const auto time = parse_api_time(api_time);
  return time ? local_time(*time) : std::string{api_time};
}

std::optional<timestamp> parse_api_time(std::string_view text) {
  return text.empty() || text.back() != 'Z' ? std::nullopt : read_local_time(text);
}

std::optional<std::string> parse_time(std::string_view text, timestamp now) {
  if (!text.empty() && text.front() == '+') {
    const auto after = parse_duration(text.substr(1));
    return after ? std::optional{format_time(now + *after)} : std::nullopt;
  }
  const auto time = is_api_time(text) ? std::nullopt : read_local_time(text);
  return time ? format_time(*time) : std::string{text};
}

std::optional<std::pair<std::string, std::string>> parse_pair(std::string_view text) {
  const auto equals = text.find('=');
  if (equals == std::string_view::npos || equals == 0)
    return std::nullopt;
  return std::pair{std::string{text.substr(0, equals)}, std::string{text.substr(equals + 1)}};
}

} // namespace overwatch::cli
