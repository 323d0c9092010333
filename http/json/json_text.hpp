#pragma once

#include "messages/time.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Writes JSON by appending to one string: answers are built in one pass and sent in one write.
namespace overwatch::http {

void append_seconds(std::string& out, milliseconds value);
void append_quoted_time(std::string& out, timestamp value);
void append_text_map(std::string& out, const std::map<std::string, std::string>& values);

/// `[` f(x0) `,` f(x1) ... `]`, where f appends one element.
template <class Range, class Function>
void append_array(std::string& out, const Range& range, Function f) {
  out += '[';
  bool first = true;
  for (const auto& x : range) {
    if (!first)
      out += ',';
    first = false;
    f(x);
  }
  out += ']';
}

/// Writes one object member by member. The closing brace comes with `close`.
class object_writer {
public:
  explicit object_writer(std::string& out) : out_{out} { out_ += '{'; }

  /// Starts a member whose value the caller appends. `key` needs no escaping.
  std::string& member(std::string_view key);

  object_writer& text(std::string_view key, std::string_view value);
  object_writer& text_or_null(std::string_view key, std::string_view value); ///< null when empty
  object_writer& boolean(std::string_view key, bool value);
  object_writer& null(std::string_view key);
  object_writer& raw(std::string_view key, std::string_view json); ///< null when empty
  object_writer& seconds(std::string_view key, milliseconds value);
  object_writer& time(std::string_view key, timestamp value);
  object_writer& time(std::string_view key, const std::optional<timestamp>& value);
  object_writer& texts(std::string_view key, const std::vector<std::string>& values);
  object_writer& map(std::string_view key, const std::map<std::string, std::string>& values);
  object_writer& map(std::string_view key, const std::map<std::string, uint64_t>& values);

  object_writer& number(std::string_view key, double value);
  object_writer& number_or_null(std::string_view key, std::optional<double> value);
  template <class Integer>
  object_writer& integer(std::string_view key, Integer value) {
    append_number(member(key), static_cast<uint64_t>(value));
    return *this;
  }

  /// `append(out, entry)` appends one entry.
  template <class Range, class Append>
  object_writer& array(std::string_view key, const Range& entries, Append append) {
    append_array(member(key), entries, [&](const auto& entry) { append(out_, entry); });
    return *this;
  }

  void close() { out_ += '}'; }

private:
  std::string& out_;
  bool first_ = true;
};

} // namespace overwatch::http
