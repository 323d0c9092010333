#include "http/json/described_json.hpp"

#include "config/text/strings.hpp"
#include "http/json/gate_windows.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

using fields::value_type;
namespace trait = fields::trait;

bool read_described_text(const input& in, const fields::row& row, std::string& out) {
  if (row.spelling == fields::notation::json)
    append_json(out, in.value); // the gateway checks its size
  else if (!read_text(in, row.min_bytes(), row.max_bytes(), out))
    return false;
  for (const auto known : row.choices)
    if (strings::equals_ignoring_case(out, known))
      out = known;
  return true;
}

bool read_described_integer(const input& in, const fields::row& row, int64_t& out) {
  if (row.spelling == fields::notation::weekdays)
    return read_weekdays(in, out);
  if (row.spelling == fields::notation::time_of_day)
    return read_time_of_day(in, out);
  return read_integer(in, static_cast<int64_t>(row.min), static_cast<int64_t>(row.max), out);
}

// Nothing if the value is refused. The text of the result is in `buffer`.
std::optional<fields::scalar> read_scalar(const input& in, const fields::row& row, value_type type, timestamp now,
                                          std::string& buffer) {
  fields::scalar x;
  if (type == value_type::text && read_described_text(in, row, buffer))
    return fields::to_scalar(buffer);
  if (type == value_type::integer && read_described_integer(in, row, x.integer))
    return x;
  if (type == value_type::number && read_number(in, row.min, row.max, x.number))
    return x;
  if (bool flag = false; type == value_type::boolean && read_boolean(in, flag))
    return fields::to_scalar(flag);
  if (size_t index = 0; type == value_type::choice && find_name(in, row.choices.data(), row.choices.size(), index))
    return fields::to_scalar(index);
  if (milliseconds duration{0};
      type == value_type::duration && read_duration(in, row.min_duration(), row.max_duration(), duration))
    return fields::to_scalar(duration);
  if (timestamp time; type == value_type::time && read_time(in, now, time))
    return fields::to_scalar(time);
  if (type == value_type::id && read_id(in, x.id))
    return x;
  return std::nullopt;
}

bool has_allowed_entries(const input& in, const fields::row& row) {
  const auto* array = in.value.if_array();
  if (array != nullptr && array->size() >= row.min_entries && array->size() <= row.max_entries)
    return true;
  const auto least = row.min_entries > 0 ? std::to_string(row.min_entries) + " to " : "at most ";
  const auto* scalars = row.access->entries->type == value_type::id ? "task ids" : "strings";
  const auto entries = row.parts != nullptr ? std::string{row.parts->name} + 's' : scalars;
  in.refuse("an array of " + least + std::to_string(row.max_entries) + ' ' + entries,
            {row.choices.begin(), row.choices.end()});
  return false;
}

void read_described_value(const input& in, const fields::row& row, const fields::value_access& access, void* out,
                          timestamp now) {
  std::string buffer;
  if (access.type == value_type::object) {
    read_fields(in, {{*row.parts, out}}, now);
  } else if (access.type == value_type::map) {
    read_text_map(in, row.max_entries, row.max_bytes(), *static_cast<fields::text_map*>(out));
  } else if (access.type != value_type::list) {
    if (const auto x = read_scalar(in, row, access.type, now, buffer))
      access.set(out, *x);
  } else if (has_allowed_entries(in, row)) {
    access.assign(out, row.usual);
    const auto& array = in.value.get_array();
    for (size_t i = 0; i < array.size(); ++i)
      read_described_value({array[i], in.at.child(i), in.errors}, row, *access.entries, access.append(out), now);
  }
}

bool read_known_member(const input& in, std::string_view name, std::initializer_list<described_target> targets,
                       timestamp now, const own_members& own) {
  for (size_t i = 0; i < own.count; ++i)
    if (own.name(own.rules, i) == name) {
      own.read(own.rules, i, in, own.context);
      return true;
    }
  for (const auto& target : targets)
    if (const auto* row = target.table.find(name)) {
      const auto keeps_target_empty =
        target.open_optional != nullptr && in.value.is_null() && row->is(trait::takes_null);
      if (!keeps_target_empty && !row->is(trait::read_last))
        read_field(in, *row, target.open(), now);
      return true;
    }
  return false;
}

std::vector<std::string> known_members(std::initializer_list<described_target> targets, const own_members& own) {
  std::vector<std::string> names;
  for (const auto& target : targets)
    for (const auto& row : target.table.rows)
      names.emplace_back(row.name);
  for (size_t i = 0; i < own.count; ++i)
    if (const auto name = own.name(own.rules, i); std::ranges::find(names, name) == names.end())
      names.emplace_back(name);
  return names;
}

bool is_given(const input& in, const fields::row& row) {
  const auto* value = member_of(&in.value, row.name);
  return value != nullptr && !(value->is_null() && row.is(trait::takes_null));
}

bool check_alternatives(const input& in, const fields::any_table& table) {
  std::string names;
  size_t given = 0;
  for (const auto& row : table.rows)
    if (row.is(trait::alternative)) {
      names.append(names.empty() ? "" : " and ").append(row.name);
      given += is_given(in, row) ? 1 : 0;
    }
  if (!names.empty() && given != 1)
    in.errors.add(in.at, "value_error", "expected exactly one of " + names);
  return names.empty() || given == 1;
}

// Reports in the order of the table. Unless `is_complete`, a member was refused, so that the value says nothing.
void check_described_members(const input& in, const described_target& target, bool is_complete) {
  const auto& table = target.table;
  const auto given = [&](const fields::row& row) { return is_given(in, row); };
  if (target.open_optional != nullptr && std::ranges::none_of(table.rows, given))
    return;
  const auto* value = target.open();
  const auto faults = is_complete && check_alternatives(in, table) ? table.broken_rules(value) : fields::faults{};
  for (const auto& row : table.rows) {
    if (row.kind && !(is_complete && given(*table.find("kind"))))
      continue;
    if (!table.applies(row, value)) {
      if (given(row))
        in.errors.add(in.at.child(row.name), "value_error", table.why_not_applicable(row));
    } else if (row.is(trait::required) && !given(row)) {
      refuse_missing(in.at, in.errors, row.name);
    } else {
      for (const auto& fault : faults)
        if (fault.field == row.name)
          in.errors.add(in.at.child(row.name), fault.is_missing ? "missing" : "value_error", fault.message,
                        member_of(&in.value, row.name), {row.choices.begin(), row.choices.end()});
    }
  }
}

} // namespace

void read_field(const input& in, const fields::row& row, void* owner, timestamp now) {
  auto* value = row.member.in_mutable(owner);
  if (in.value.is_null() && row.is(trait::takes_null))
    row.access->assign(value, row.usual);
  else
    read_described_value(in, row, *row.access, value, now);
}

bool read_members(const input& in, std::initializer_list<described_target> targets, timestamp now,
                  const own_members& own) {
  if (!in.value.is_object()) {
    in.refuse("an object");
    return false;
  }
  const auto before = in.errors.count();
  for (const auto& member : in.value.get_object()) {
    const std::string_view name = member.key();
    const auto at = in.at.child(name);
    if (!read_known_member({member.value(), at, in.errors}, name, targets, now, own) && !in.errors.count_if_full())
      refuse_unknown(at, in.errors, name, known_members(targets, own));
  }
  for (const auto& target : targets)
    for (const auto& row : target.table.rows)
      if (const auto* value = row.is(trait::read_last) ? member_of(&in.value, row.name) : nullptr)
        read_field({*value, in.at.child(row.name), in.errors}, row, target.open(), now);
  return in.errors.count() == before;
}

void check_members(const input& in, const described_target& target) { check_described_members(in, target, true); }

bool read_fields(const input& in, std::initializer_list<described_target> targets, timestamp now,
                 const own_members& own) {
  const auto before = in.errors.count();
  const auto is_complete = read_members(in, targets, now, own);
  if (in.value.is_object())
    for (const auto& target : targets)
      check_described_members(in, target, is_complete);
  return in.errors.count() == before;
}

} // namespace overwatch::http
