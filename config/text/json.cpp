#include "config/text/json.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json_parser.hpp"

#include <charconv>
#include <cmath>
#include <limits>

namespace overwatch {

namespace {

namespace json = boost::json;

using json_parser::verbatim_mark;

constexpr std::string_view replacement = "\xEF\xBF\xBD"; // U+FFFD

// What is not ASCII is looked at, because it may not be UTF-8.
bool needs_care(unsigned char c) { return c < 0x20 || c == '"' || c == '\\' || c >= 0x80; }

void append_escape(std::string& out, unsigned char c) {
  constexpr char digits[] = "0123456789abcdef";
  switch (c) {
  case '"':
    out += "\\\"";
    break;
  case '\\':
    out += "\\\\";
    break;
  case '\n':
    out += "\\n";
    break;
  case '\r':
    out += "\\r";
    break;
  case '\t':
    out += "\\t";
    break;
  default:
    out += "\\u00";
    out += digits[c >> 4];
    out += digits[c & 0xF];
  }
}

template <class Integer>
void append_integer(std::string& out, Integer number) {
  char text[24];
  auto end = std::to_chars(text, text + sizeof(text), number).ptr;
  out.append(text, end);
}

std::string_view view(json::string_view text) { return {text.data(), text.size()}; }

bool is_written_number(const json::string& text) { return !text.empty() && text.front() == verbatim_mark; }

double to_double(std::string_view text) {
  double number = 0;
  auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  return read.ec == std::errc{} ? number : std::numeric_limits<double>::infinity();
}

} // namespace

std::optional<syntax_error> parse_json(std::string_view text, const json::storage_ptr& memory, json::value& out,
                                       size_t max_depth) {
  return json_parser::parse<json_parser::tree_builder>(text, memory, out, max_depth);
}

std::optional<std::string_view> if_text(const json::value& value) {
  const auto* text = value.if_string();
  if (text == nullptr || is_written_number(*text))
    return std::nullopt;
  return view(*text);
}

std::optional<std::string_view> if_written_number(const json::value& value) {
  const auto* text = value.if_string();
  if (text == nullptr || !is_written_number(*text))
    return std::nullopt;
  return view(*text).substr(1);
}

std::optional<double> number_of(const json::value& value) {
  if (auto text = if_written_number(value))
    return to_double(*text);
  if (!value.is_number())
    return std::nullopt;
  return value.to_number<double>();
}

std::optional<int64_t> integer_of(const json::value& value) {
  auto number = number_of(value);
  if (!number)
    return std::nullopt;
  json::error_code error;
  auto whole = value.is_number() ? value.to_number<int64_t>(error) : json::value(*number).to_number<int64_t>(error);
  return error ? std::nullopt : std::optional{whole};
}

void append_quoted(std::string& out, std::string_view text) {
  constexpr size_t closing_bytes = 16; // or the quote after a long text would double the buffer once more
  if (const auto needed = out.size() + text.size(); needed > out.capacity())
    out.reserve(needed + closing_bytes);
  out += '"';
  size_t start = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    auto c = static_cast<unsigned char>(text[i]);
    if (!needs_care(c))
      continue;
    if (c >= 0x80)
      if (auto size = character_size(text.substr(i)); size > 0) {
        i += size - 1;
        continue;
      }
    out.append(text, start, i - start);
    if (c >= 0x80)
      out += replacement;
    else
      append_escape(out, c);
    start = i + 1;
  }
  out.append(text, start, text.size() - start);
  out += '"';
}

void append_number(std::string& out, uint64_t number) { append_integer(out, number); }
void append_number(std::string& out, int64_t number) { append_integer(out, number); }

void append_number(std::string& out, double number) {
  if (!std::isfinite(number)) {
    out += "null";
    return;
  }
  char text[40];
  auto end = std::to_chars(text, text + sizeof(text), number).ptr;
  std::string_view written{text, static_cast<size_t>(end - text)};
  out += written;
  if (written.find_first_of(".e") == std::string_view::npos)
    out += ".0"; // stays a floating point number for readers that tell them apart
}

void append_json(std::string& out, const json::value& value) {
  char separator = 0;
  auto separate = [&] {
    if (separator != 0)
      out += separator;
    separator = ',';
  };
  switch (value.kind()) {
  case json::kind::null:
    out += "null";
    break;
  case json::kind::bool_:
    out += value.get_bool() ? "true" : "false";
    break;
  case json::kind::int64:
    append_number(out, value.get_int64());
    break;
  case json::kind::uint64:
    append_number(out, value.get_uint64());
    break;
  case json::kind::double_:
    append_number(out, value.get_double());
    break;
  case json::kind::string:
    if (auto number = if_written_number(value))
      out += *number;
    else
      append_quoted(out, view(value.get_string()));
    break;
  case json::kind::array:
    out += '[';
    for (const auto& item : value.get_array()) {
      separate();
      append_json(out, item);
    }
    out += ']';
    break;
  case json::kind::object:
    out += '{';
    for (const auto& member : value.get_object()) {
      separate();
      if (member.key() != json::string_view{&verbatim_mark, 1}) {
        append_quoted(out, view(member.key()));
        out += ':';
      }
      append_json(out, member.value());
    }
    out += '}';
    break;
  }
}

std::string json_of(const json::value& value) {
  std::string out;
  append_json(out, value);
  return out;
}

} // namespace overwatch
