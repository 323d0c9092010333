#include "http/json/json_text.hpp"

#include "http/json/time_text.hpp"

namespace overwatch::http {

namespace {

void append_member_value(std::string& out, const std::string& value) { append_quoted(out, value); }
void append_member_value(std::string& out, uint64_t value) { append_number(out, value); }

template <class Value>
void append_map(std::string& out, const std::map<std::string, Value>& values) {
  out += '{';
  bool first = true;
  for (const auto& [name, value] : values) {
    if (!first)
      out += ',';
    first = false;
    append_quoted(out, name);
    out += ':';
    append_member_value(out, value);
  }
  out += '}';
}

} // namespace

void append_seconds(std::string& out, milliseconds value) {
  if (value.count() % 1000 == 0)
    append_number(out, static_cast<int64_t>(value.count() / 1000));
  else
    append_number(out, static_cast<double>(value.count()) / 1000);
}

void append_quoted_time(std::string& out, timestamp value) {
  append_time(out += '"', value);
  out += '"';
}

void append_text_map(std::string& out, const std::map<std::string, std::string>& values) { append_map(out, values); }

std::string& object_writer::member(std::string_view key) {
  if (!first_)
    out_ += ',';
  first_ = false;
  out_ += '"';
  out_ += key;
  out_ += "\":";
  return out_;
}

object_writer& object_writer::text(std::string_view key, std::string_view value) {
  append_quoted(member(key), value);
  return *this;
}

object_writer& object_writer::text_or_null(std::string_view key, std::string_view value) {
  return value.empty() ? null(key) : text(key, value);
}

object_writer& object_writer::boolean(std::string_view key, bool value) {
  member(key) += value ? "true" : "false";
  return *this;
}

object_writer& object_writer::null(std::string_view key) {
  member(key) += "null";
  return *this;
}

object_writer& object_writer::raw(std::string_view key, std::string_view json) {
  member(key) += json.empty() ? std::string_view{"null"} : json;
  return *this;
}

object_writer& object_writer::seconds(std::string_view key, milliseconds value) {
  append_seconds(member(key), value);
  return *this;
}

object_writer& object_writer::time(std::string_view key, timestamp value) {
  append_quoted_time(member(key), value);
  return *this;
}

object_writer& object_writer::time(std::string_view key, const std::optional<timestamp>& value) {
  return value ? time(key, *value) : null(key);
}

object_writer& object_writer::texts(std::string_view key, const std::vector<std::string>& values) {
  return array(key, values, append_quoted);
}

object_writer& object_writer::map(std::string_view key, const std::map<std::string, std::string>& values) {
  append_map(member(key), values);
  return *this;
}

object_writer& object_writer::map(std::string_view key, const std::map<std::string, uint64_t>& values) {
  append_map(member(key), values);
  return *this;
}

object_writer& object_writer::number_or_null(std::string_view key, std::optional<double> value) {
  return value ? number(key, *value) : null(key);
}

object_writer& object_writer::number(std::string_view key, double value) {
  append_number(member(key), value);
  return *this;
}

} // namespace overwatch::http
