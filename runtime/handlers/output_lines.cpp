#include "runtime/handlers/output_lines.hpp"

#include "config/text/encoding.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace overwatch {

namespace {

bool continues(unsigned char byte) { return (byte & 0xC0) == 0x80; }

} // namespace

std::string valid_utf8(std::string_view text, size_t limit) {
  if (text.size() > limit) {
    auto end = limit;
    // Back to the start of a character, which is at most three bytes away.
    for (int i = 0; i < 3 && end > 0 && continues(static_cast<unsigned char>(text[end])); ++i)
      --end;
    text = text.substr(0, end);
  }
  return replace_invalid_utf8(text);
}

std::optional<progress_line> parse_progress_line(std::string_view line) {
  constexpr std::string_view word = "::progress ";
  if (line.substr(0, word.size()) != word)
    return std::nullopt;
  line.remove_prefix(word.size());
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  progress_line result;
  auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), result.percent);
  if (error != std::errc{} || !std::isfinite(result.percent))
    return std::nullopt;
  line.remove_prefix(static_cast<size_t>(end - line.data()));
  if (!line.empty() && line.front() == '%')
    line.remove_prefix(1);
  if (!line.empty() && line.front() != ' ')
    return std::nullopt;
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  result.message = line;
  return result;
}

} // namespace overwatch
