#include "config/log/log_format.hpp"

#include "config/text/encoding.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr std::string_view replacement = "\xEF\xBF\xBD"; // U+FFFD, for what is not UTF-8
constexpr std::string_view cut_mark = "...";
constexpr std::string_view plain = "\x1b[0m"; // after colours
constexpr size_t component_bytes = 64;
constexpr size_t name_bytes = 64;

/// C0, DEL and C1: what moves a cursor, starts an escape sequence or ends a line.
bool is_control(std::string_view character) {
  auto first = static_cast<unsigned char>(character[0]);
  return first < 0x20 || first == 0x7F || (first == 0xC2 && static_cast<unsigned char>(character[1]) < 0xA0);
}

std::string control_escape(std::string_view character) {
  switch (character[0]) {
  case '\n':
    return "\\n";
  case '\r':
    return "\\r";
  case '\t':
    return "\\t";
  default:
    return fmt::format("\\u{:04x}", static_cast<unsigned char>(character.back()));
  }
}

/// Appends at most about `limit` bytes of `text` so that no byte of it can end a line, a string or control a terminal.
/// Returns the bytes that were appended.
size_t append_escaped(std::string& line, std::string_view text, size_t limit, bool json) {
  auto start = line.size();
  while (!text.empty()) {
    auto length = character_size(text);
    auto character = text.substr(0, std::max<size_t>(length, 1));
    std::string escape;
    std::string_view shown = character;
    if (length == 0)
      shown = replacement;
    else if (is_control(character))
      shown = escape = control_escape(character);
    else if (json && (character == "\"" || character == "\\"))
      shown = escape = "\\" + std::string{character};
    if (line.size() - start + shown.size() > limit) {
      line += cut_mark;
      break;
    }
    line += shown;
    text.remove_prefix(character.size());
  }
  return line.size() - start;
}

void append_text_value(std::string& line, const log_field& field, size_t& budget) {
  bool quotes = !field.bare && (field.value.empty() || field.value.find_first_of(" =\"") != std::string::npos);
  line += quotes ? "\"" : "";
  budget -= std::min(budget, append_escaped(line, field.value, budget, quotes));
  line += quotes ? "\"" : "";
}

/// As ` name=value ...`
void append_fields(std::string& line, const log_fields& fields, bool colours) {
  auto budget = log_limits::fields_bytes;
  for (auto& field : fields) {
    if (budget == 0)
      break;
    line += colours ? " \x1b[2m" : " ";
    budget -= std::min(budget, append_escaped(line, field.name, name_bytes, false));
    line += '=';
    append_text_value(line, field, budget);
    line += colours ? plain : "";
  }
}

std::string utc_time(std::chrono::system_clock::time_point time) {
  using namespace std::chrono;
  auto fraction = duration_cast<microseconds>(time.time_since_epoch()).count() % 1'000'000;
  return fmt::format("{:%FT%T}.{:06}Z", fmt::gmtime(system_clock::to_time_t(time)), fraction);
}

std::string local_time(std::chrono::system_clock::time_point time) {
  using namespace std::chrono;
  auto fraction = duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count() % 1000;
  return fmt::format("{:%F %T}.{:03}", fmt::localtime(system_clock::to_time_t(time)), fraction);
}

std::string_view colour_of(severity level) {
  constexpr std::array<std::string_view, 5> colours{"\x1b[2m", "\x1b[36m", "\x1b[32m", "\x1b[33m", "\x1b[1;31m"};
  return colours[static_cast<size_t>(level)];
}

} // namespace

std::string json_line(const log_record& record) {
  constexpr std::array<std::string_view, 4> taken{"time", "level", "component", "message"};
  auto line = "{\"time\":\"" + utc_time(record.time) + "\",\"level\":\"" + std::string{to_string(record.level)} +
              "\",\"component\":\"";
  append_escaped(line, record.component, component_bytes, true);
  line += "\",\"message\":\"";
  append_escaped(line, record.message, log_limits::message_bytes, true);
  line += '"';
  auto budget = log_limits::fields_bytes;
  for (auto& field : record.fields) {
    if (budget == 0)
      break;
    line += ",\"";
    budget -= std::min(budget, append_escaped(line, field.name, name_bytes, true));
    line += std::find(taken.begin(), taken.end(), field.name) == taken.end() ? "\":" : "_\":";
    line += field.bare ? "" : "\"";
    // A number is short, and half of it would be another number.
    auto limit = field.bare ? field.value.size() : budget;
    budget -= std::min(budget, append_escaped(line, field.value, limit, true));
    line += field.bare ? "" : "\"";
  }
  return line + '}';
}

std::string text_line(const log_record& record, bool colours) {
  auto line = local_time(record.time) + ' ';
  auto level = fmt::format("{:<7}", to_string(record.level));
  line += colours ? std::string{colour_of(record.level)} + level + std::string{plain} : level;
  line += ' ';
  auto written = append_escaped(line, record.component, component_bytes, false);
  constexpr size_t column = 10;
  line.append(written < column ? column - written : 0, ' ');
  line += ' ';
  append_escaped(line, record.message, log_limits::message_bytes, false);
  append_fields(line, record.fields, colours);
  return line;
}

std::string message_line(const log_record& record) {
  auto line = one_line(record.component) + ": ";
  append_escaped(line, record.message, log_limits::message_bytes, false);
  append_fields(line, record.fields, false);
  return line;
}

std::string one_line(std::string_view text) {
  std::string line;
  append_escaped(line, text, log_limits::fields_bytes, false);
  return line;
}

} // namespace overwatch
