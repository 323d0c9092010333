#pragma once

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/value_stack.hpp>

/// What `json.cpp` and `bounded_json.cpp` share. Not for use outside this folder.
namespace overwatch::json_parser {

namespace json = boost::json;

/// Begins a string whose remainder is JSON text that `append_json` writes as it is. As a whole key, it marks a value
/// that is the text of several members. The byte occurs in no UTF-8 text.
inline constexpr char verbatim_mark = '\xFF';

inline constexpr size_t buffer_bytes = 2048;

/// Builds the tree as Boost's own handler does, but for the numbers.
class tree_builder {
public:
  static constexpr size_t max_object_size = json::object::max_size();
  static constexpr size_t max_array_size = json::array::max_size();
  static constexpr size_t max_key_size = json::string::max_size();
  static constexpr size_t max_string_size = json::string::max_size();

  tree_builder(const json::storage_ptr& memory, unsigned char* buffer, size_t size) : stack_{{}, buffer, size} {
    stack_.reset(memory);
  }

  json::value release() { return stack_.release(); }

  bool on_document_begin(json::error_code&) { return true; }
  bool on_document_end(json::error_code&) { return true; }
  bool on_object_begin(json::error_code&) { return true; }
  bool on_object_end(size_t size, json::error_code&) {
    stack_.push_object(size);
    return true;
  }
  bool on_array_begin(json::error_code&) { return true; }
  bool on_array_end(size_t size, json::error_code&) {
    stack_.push_array(size);
    return true;
  }
  bool on_key_part(json::string_view part, size_t, json::error_code&) {
    stack_.push_chars(part);
    return true;
  }
  bool on_key(json::string_view rest, size_t, json::error_code&) {
    stack_.push_key(rest);
    return true;
  }
  bool on_string_part(json::string_view part, size_t, json::error_code&) {
    stack_.push_chars(part);
    return true;
  }
  bool on_string(json::string_view rest, size_t, json::error_code&) {
    stack_.push_string(rest);
    return true;
  }
  bool on_number_part(json::string_view, json::error_code&) { return true; } // the whole text comes with the number
  bool on_int64(int64_t number, json::string_view text, json::error_code& error) {
    if (number == 0 && text.size() > 1) // -0
      return on_double(0, text, error);
    stack_.push_int64(number);
    return true;
  }
  bool on_uint64(uint64_t number, json::string_view, json::error_code&) {
    stack_.push_uint64(number);
    return true;
  }
  bool on_double(double, json::string_view text, json::error_code&) {
    stack_.push_chars({&verbatim_mark, 1});
    stack_.push_string(text);
    return true;
  }
  bool on_bool(bool truth, json::error_code&) {
    stack_.push_bool(truth);
    return true;
  }
  bool on_null(json::error_code&) {
    stack_.push_null();
    return true;
  }
  bool on_comment_part(json::string_view, json::error_code&) { return true; }
  bool on_comment(json::string_view, json::error_code&) { return true; }

private:
  json::value_stack stack_;
};

/// Parses `text` with a `Builder`, whose constructor also gets `arguments`.
template <class Builder, class... Arguments>
std::optional<syntax_error> parse(std::string_view text, const json::storage_ptr& memory, json::value& out,
                                  size_t max_depth, Arguments... arguments) {
  text = without_mark(text);
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos)
    return syntax_error{"the input is empty; a JSON document is expected"};
  json::parse_options options;
  options.max_depth = max_depth;
  unsigned char buffer[buffer_bytes];
  json::basic_parser<Builder> parser{options, memory, buffer, sizeof(buffer), arguments...};
  json::error_code error;
  auto position = parser.write_some(false, text.data(), text.size(), error);
  if (!error && position < text.size())
    error = json::error::extra_data;
  if (!error) {
    out = parser.handler().release();
    return std::nullopt;
  }
  if (error == json::error::array_too_large)
    return syntax_error{"the JSON has too many values for its size, at " + position_text(text, position) +
                        "; send bulk data in a payload, or split the request"};
  if (auto reason = why_not_utf8(text); !reason.empty())
    return syntax_error{"not JSON: " + reason};
  auto reason =
    error == json::error::too_deep ? "nested deeper than " + std::to_string(max_depth) : std::string{error.message()};
  return syntax_error{"not JSON at " + position_text(text, position) + ": " + reason};
}

} // namespace overwatch::json_parser
