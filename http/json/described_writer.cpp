#include "http/json/described_json.hpp"

#include "config/text/digits.hpp"
#include "http/json/gate_windows.hpp"

#include <utility>

namespace overwatch::http {

namespace {

// An earlier release may have stored a number that has no name.
std::string_view name_of_choice(const fields::row& row, int64_t index) {
  if (static_cast<size_t>(index) >= row.choices.size())
    index = row.access->get == nullptr ? 0 : row.access->get(row.usual).integer;
  return row.choices.at(static_cast<size_t>(index));
}

void append_scalar(std::string& out, const fields::row& row, fields::value_type type, const fields::scalar& x) {
  if (row.spelling == fields::notation::weekdays)
    append_weekdays(out, x.integer);
  else if (row.spelling == fields::notation::time_of_day)
    append_quoted(out, time_of_day_text(x.integer));
  else if (row.spelling == fields::notation::file_mode)
    append_quoted(out, strings::octal(static_cast<uint32_t>(x.integer) & 07777U));
  else if (row.spelling == fields::notation::json && (x.text.empty() || is_json(x.text)))
    out += x.text.empty() ? "null" : x.text;
  else if (type == fields::value_type::text)
    append_quoted(out, x.text);
  else if (type == fields::value_type::choice)
    append_quoted(out, name_of_choice(row, x.integer));
  else if (type == fields::value_type::boolean)
    out += x.integer != 0 ? "true" : "false";
  else if (type == fields::value_type::integer && row.is_signed())
    append_number(out, x.integer);
  else if (type == fields::value_type::integer)
    append_number(out, static_cast<uint64_t>(x.integer));
  else if (type == fields::value_type::number)
    append_number(out, x.number);
  else if (type == fields::value_type::duration)
    append_seconds(out, milliseconds{x.integer});
  else if (type == fields::value_type::time)
    append_quoted_time(out, fields::from_scalar<timestamp>(x));
  else
    append_quoted(out, to_string(x.id));
}

void append_described_value(std::string& out, const fields::row& row, const fields::value_access& access,
                            const void* value) {
  if (access.type == fields::value_type::object) {
    object_writer json{out};
    add_any_fields(json, *row.parts, value);
    json.close();
  } else if (access.type == fields::value_type::map) {
    append_text_map(out, *static_cast<const fields::text_map*>(value));
  } else if (access.type == fields::value_type::list) {
    out += '[';
    access.for_each(value, [&, separator = ""](const void* entry) mutable {
      append_described_value(out.append(std::exchange(separator, ",")), row, *access.entries, entry);
    });
    out += ']';
  } else {
    append_scalar(out, row, access.type, access.get(value));
  }
}

} // namespace

void append_field(std::string& out, const fields::row& row, const void* value) {
  if (row.is(fields::trait::shows_null) && row.is_absent(value))
    out += "null";
  else
    append_described_value(out, row, *row.access, value);
}

void add_any_fields(object_writer& json, const fields::any_table& table, const void* value) {
  for (const auto& row : table.rows) {
    const auto* field = table.applies(row, value) ? row.member.in(value) : row.usual;
    const auto is_omitted = (row.is(fields::trait::alternative) && !row.access->get(field).is_set) ||
                            (row.is(fields::trait::optional_member) && row.is_absent(field));
    if (!row.is(fields::trait::own_json) && !is_omitted)
      append_field(json.member(row.name), row, field);
  }
}

} // namespace overwatch::http
