#include "actors/state/values/described_checks.hpp"

#include "actors/state/values/field_checker.hpp"
#include "messages/front_bytes.hpp"

#include <cmath>
#include <sstream>

namespace overwatch {

namespace {

std::string cpp_path_of(const fields::row& x) {
  const auto name = x.cpp_name.value_or(x.name);
  return name.empty() ? std::string{} : '/' + std::string{name};
}

// The path of a failure is completed on the way up, so that a valid value costs no string.
failure failure_below(const std::string& path, failure x) {
  x.field.insert(0, path);
  return x;
}

failure invalid_value(std::string message) { return {ec::invalid, {}, std::move(message)}; }

failure check_entry_count(const fields::row& row, size_t count) {
  if (count <= row.max_entries)
    return {};
  return invalid_value("has " + std::to_string(count) + " entries; at most " + std::to_string(row.max_entries) +
                       " are allowed");
}

failure check_number_bounds(const fields::row& row, double x) {
  if (x >= row.min && x <= row.max)
    return {};
  if (!std::isfinite(x))
    return field_checker{}.finite({}, x);
  std::ostringstream message;
  message.precision(13);
  if (row.max == std::numeric_limits<double>::max())
    message << x << " is less than " << row.min;
  else
    message << x << " is not between " << row.min << " and " << row.max;
  return invalid_value(message.str());
}

class table_walk {
public:
  explicit table_walk(text_encoding encoding) : encoding_{encoding} {}

  failure check_object(const fields::any_table& table, const void* owner) const {
    for (const auto& row : table.rows)
      if (auto x =
            check_member(row, row.member.in(owner), row.is(fields::trait::required) && table.applies(row, owner)))
        return failure_below(cpp_path_of(row), std::move(x));
    auto broken = table.broken_rules(owner);
    if (broken.empty())
      return {};
    return {ec::invalid, cpp_path_of(*table.find(broken.front().field)), std::move(broken.front().message)};
  }

  // The default of a required number may be a valid value, such as midnight.
  failure check_member(const fields::row& row, const void* value, bool is_required) const {
    const auto type = row.access->type;
    const auto can_be_empty = type == fields::value_type::text || type >= fields::value_type::task;
    if (!row.is_absent(value) || (is_required && !can_be_empty))
      return check_value(row, *row.access, value);
    return is_required ? invalid_value("is missing: this field is required") : failure{};
  }

private:
  failure check_value(const fields::row& row, const fields::value_access& access, const void* value) const {
    if (access.type == fields::value_type::object)
      return check_object(*row.parts, value);
    if (access.type == fields::value_type::list)
      return check_list(row, access, value);
    if (access.type == fields::value_type::map)
      return check_map(row, *static_cast<const fields::text_map*>(value));
    const auto x = access.get(value);
    return x.is_set ? check_scalar(row, access.type, x) : failure{};
  }

  failure check_list(const fields::row& row, const fields::value_access& access, const void* list) const {
    if (auto x = check_entry_count(row, access.size(list)))
      return x;
    for (size_t i = 0; i < access.size(list); ++i)
      if (auto x = check_value(row, *access.entries, access.entry(list, i)))
        return failure_below('/' + std::to_string(i), std::move(x));
    return {};
  }

  failure check_map(const fields::row& row, const fields::text_map& map) const {
    constexpr size_t shown_name_bytes = 64;
    if (auto x = check_entry_count(row, map.size()))
      return x;
    for (const auto& [name, value] : map)
      if (failure x = field_checker{}.part({}, check_name(row, name)).part({}, check_string(row, value)))
        return failure_below('/' + std::string{front_bytes(name, shown_name_bytes)}, std::move(x));
    return {};
  }

  failure check_name(const fields::row& row, const std::string& name) const {
    if ((name.empty() && !row.is(fields::trait::empty_names)) || name.size() > task_limits::label_bytes)
      return invalid_value("needs a name of 1 to " + std::to_string(task_limits::label_bytes) + " bytes");
    return encoding_ == text_encoding::utf8 ? field_checker{}.utf8({}, name) : failure{};
  }

  failure check_string(const fields::row& row, std::string_view x) const {
    field_checker checker;
    checker.text({}, x, row.max_bytes());
    if (row.spelling == fields::notation::json)
      checker.json({}, x);
    if (encoding_ == text_encoding::utf8 && !row.is(fields::trait::any_bytes))
      checker.utf8({}, x);
    if (row.is(fields::trait::store_key))
      checker.require(!x.contains('\0'), {}, "contains a NUL byte: remove it");
    return checker;
  }

  failure check_scalar(const fields::row& row, fields::value_type type, const fields::scalar& x) const {
    if (type == fields::value_type::text)
      return check_string(row, x.text);
    if (type == fields::value_type::integer)
      return check_number_bounds(row, static_cast<double>(x.integer));
    if (type == fields::value_type::number)
      return check_number_bounds(row, x.number);
    if (type == fields::value_type::choice)
      return field_checker{}.named({}, static_cast<size_t>(x.integer), row.choices);
    if (type == fields::value_type::duration)
      return field_checker{}.duration({}, milliseconds{x.integer}, row.min_duration(), row.max_duration());
    if (type == fields::value_type::time)
      return field_checker{}.time({}, fields::from_scalar<timestamp>(x));
    if (type == fields::value_type::id && x.id == task_id{~0ULL, ~0ULL})
      return invalid_value("must not be all f: omit the id to generate one");
    return {};
  }

  text_encoding encoding_;
};

} // namespace

failure first_fault_of(const fields::any_table& table, const void* value, text_encoding encoding) {
  return table_walk{encoding}.check_object(table, value);
}

failure check_field(const fields::row& row, const void* value, text_encoding encoding) {
  auto x = table_walk{encoding}.check_member(row, value, false);
  return x ? failure_below(cpp_path_of(row), std::move(x)) : x;
}

failure check_kind(const fields::any_table& table, const void* value, const void* stored) {
  for (const auto& row : table.rows)
    if (const auto* x = row.member.in(value); row.is(fields::trait::required) && !table.applies(row, value) &&
                                              !row.is_absent(x) && !row.has_equal(x, row.member.in(stored)))
      return {ec::invalid, cpp_path_of(row), table.why_not_applicable(row)};
  return {};
}

} // namespace overwatch
