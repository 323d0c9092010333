#include "config/text/json_scan.hpp"

#include "config/text/minimal_json.hpp"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/value.hpp>

#include <functional>

namespace overwatch {

namespace {

namespace json = boost::json;

// Adds up the size of the shortest text that has the same tokens.
class minimal_size {
public:
  static constexpr size_t max_object_size = json::object::max_size();
  static constexpr size_t max_array_size = json::array::max_size();
  static constexpr size_t max_key_size = json::string::max_size();
  static constexpr size_t max_string_size = json::string::max_size();

  explicit minimal_size(std::string_view source) : source_{source} {}

  size_t bytes() const { return bytes_; }

  bool on_document_begin(json::error_code&) { return true; }
  bool on_document_end(json::error_code&) { return true; }
  bool on_object_begin(json::error_code&) { return true; }
  bool on_array_begin(json::error_code&) { return true; }
  bool on_object_end(size_t members, json::error_code&) { return add(members == 0 ? 2 : 1 + 2 * members); }
  bool on_array_end(size_t elements, json::error_code&) { return add(elements == 0 ? 2 : 1 + elements); }
  bool on_key_part(json::string_view part, size_t, json::error_code&) { return add(escaped_size(part)); }
  bool on_string_part(json::string_view part, size_t, json::error_code&) { return add(escaped_size(part)); }
  bool on_key(json::string_view rest, size_t, json::error_code&) { return add(escaped_size(rest) + 2); }
  bool on_string(json::string_view rest, size_t, json::error_code&) { return add(escaped_size(rest) + 2); }
  bool on_number_part(json::string_view, json::error_code&) { return true; } // the whole text comes with the number
  bool on_int64(int64_t, json::string_view written, json::error_code&) { return add(written.size()); }
  bool on_uint64(uint64_t, json::string_view written, json::error_code&) { return add(written.size()); }
  bool on_double(double, json::string_view written, json::error_code&) { return add(written.size()); }
  bool on_bool(bool truth, json::error_code&) { return add(truth ? 4 : 5); }
  bool on_null(json::error_code&) { return add(4); }
  bool on_comment_part(json::string_view, json::error_code&) { return true; }
  bool on_comment(json::string_view, json::error_code&) { return true; }

private:
  bool add(size_t bytes) {
    bytes_ += bytes;
    return true;
  }

  // Text without escapes points into the source.
  size_t escaped_size(json::string_view text) const {
    auto size = text.size();
    if (const std::less<> before; !before(text.data(), source_.data()) && before(text.data(), &source_.back()))
      return size;
    for (const char c : text) {
      const auto has_letter = c == '\b' || c == '\f' || c == '\n' || c == '\r' || c == '\t';
      size += c == '"' || c == '\\' || has_letter ? 1 : static_cast<unsigned char>(c) < ' ' ? 5 : 0;
    }
    return size;
  }

  std::string_view source_;
  size_t bytes_ = 0;
};

} // namespace

std::optional<scanned_json> scan_json(std::string_view text, size_t max_depth) {
  if (text.empty())
    return std::nullopt;
  if (const auto bytes = minimal_json_bytes(text, max_depth);
      bytes > 0 && (bytes == text.size() || static_cast<unsigned char>(text[bytes]) > ' ')) // no white space follows
    return scanned_json{bytes, true};
  json::parse_options options;
  options.max_depth = max_depth;
  json::basic_parser<minimal_size> parser{options, text};
  json::error_code error;
  const auto bytes = parser.write_some(false, text.data(), text.size(), error);
  if (error)
    return std::nullopt;
  return scanned_json{bytes, bytes == parser.handler().bytes()};
}

size_t end_of_json_string(std::string_view text, size_t start) {
  auto end = text.find('"', start + 1);
  for (; end != std::string_view::npos; end = text.find('"', end + 1))
    if (const auto backslashes = end - 1 - text.find_last_not_of('\\', end - 1); backslashes % 2 == 0)
      break;
  return end;
}

} // namespace overwatch
