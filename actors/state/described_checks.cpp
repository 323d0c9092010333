#include "actors/state/described_checks.hpp"

#include "actors/state/field_checker.hpp"
#include "messages/front_bytes.hpp"

#include <cmath>
#include <sstream>

namespace overwatch {

namespace {

std::string cpp_path_of(const fields::row& x) {
  const auto name = x.cpp_name.value_or(x.name);
  return name.empty() ? std::string{} : '/' + std::string{name};
}

// Collects failures. Their paths are completed afterwards, so that a valid value costs no string.
class table_walk {
public:
  explicit table_walk(text_encoding encoding) : encoding_{encoding} {}

  std::vector<failure> take_failures() { return std::move(failures_); }

  void check_object(const fields::any_table& table, const void* owner) {
    const auto before = failures_.size();
    for (const auto& row : table.rows) {
      const auto first = failures_.size();
      check_field(row, row.member.in(owner), row.is(fields::trait::required) && table.applies(row, owner));
      if (failures_.size() > first)
        put_below(cpp_path_of(row), first);
    }
    if (failures_.size() == before)
      for (auto& fault : table.broken_rules(owner))
        failures_.push_back({ec::invalid, cpp_path_of(*table.find(fault.field)), std::move(fault.message)});
  }

private:
  void add(failure x) {
    if (x)
      failures_.push_back(std::move(x));
  }

  void refuse(std::string message) { add({ec::invalid, {}, std::move(message)}); }

  void put_below(const std::string& path, size_t first) {
    for (auto i = first; i < failures_.size(); ++i)
      failures_[i].field.insert(0, path);
  }

  // The default of a required number may be a valid value, such as midnight.
  void check_field(const fields::row& row, const void* value, bool is_required) {
    const auto type = row.access->type;
    const auto can_be_empty = type == fields::value_type::text || type >= fields::value_type::task;
    if (!row.is_absent(value) || (is_required && !can_be_empty))
      check_value(row, *row.access, value);
    else if (is_required)
      refuse("is missing: this field is required");
  }

  void check_value(const fields::row& row, const fields::value_access& access, const void* value) {
    if (access.type == fields::value_type::object)
      check_object(*row.parts, value);
    else if (access.type == fields::value_type::list)
      check_list(row, access, value);
    else if (access.type == fields::value_type::map)
      check_map(row, *static_cast<const fields::text_map*>(value));
    else if (const auto x = access.get(value); x.is_set)
      check_scalar(row, access.type, x);
  }

  bool check_entry_count(const fields::row& row, size_t count) {
    if (count > row.max_entries)
      refuse("has " + std::to_string(count) + " entries; at most " + std::to_string(row.max_entries) + " are allowed");
    return count <= row.max_entries;
  }

  void check_list(const fields::row& row, const fields::value_access& access, const void* list) {
    if (!check_entry_count(row, access.size(list)))
      return;
    for (size_t i = 0; i < access.size(list); ++i) {
      const auto first = failures_.size();
      check_value(row, *access.entries, access.entry(list, i));
      if (failures_.size() > first)
        put_below('/' + std::to_string(i), first);
    }
  }

  void check_map(const fields::row& row, const fields::text_map& map) {
    constexpr size_t shown_name_bytes = 64;
    if (!check_entry_count(row, map.size()))
      return;
    for (const auto& [name, value] : map) {
      const auto first = failures_.size();
      if (name.empty() || name.size() > task_limits::label_bytes)
        refuse("needs a name of 1 to " + std::to_string(task_limits::label_bytes) + " bytes");
      else if (encoding_ == text_encoding::utf8)
        add(field_checker{}.utf8({}, name));
      check_string(row, value);
      if (failures_.size() > first)
        put_below('/' + std::string{front_bytes(name, shown_name_bytes)}, first);
    }
  }

  void check_string(const fields::row& row, std::string_view x) {
    field_checker checker;
    checker.text({}, x, row.max_bytes());
    if (encoding_ == text_encoding::utf8 && !row.is(fields::trait::any_bytes))
      checker.utf8({}, x);
    if (row.is(fields::trait::store_key))
      checker.require(x.find('\0') == std::string_view::npos, {}, "contains a NUL byte: remove it");
    add(checker);
  }

  void check_number(const fields::row& row, double x) {
    if (x >= row.min && x <= row.max)
      return;
    if (!std::isfinite(x))
      return add(field_checker{}.finite({}, x));
    std::ostringstream message;
    message.precision(13);
    if (row.max == std::numeric_limits<double>::max())
      message << x << " is less than " << row.min;
    else
      message << x << " is not between " << row.min << " and " << row.max;
    refuse(message.str());
  }

  void check_scalar(const fields::row& row, fields::value_type type, const fields::scalar& x) {
    const auto in_milliseconds = [](double bound) { return milliseconds{static_cast<int64_t>(bound)}; };
    if (type == fields::value_type::text)
      check_string(row, x.text);
    else if (type == fields::value_type::integer)
      check_number(row, static_cast<double>(x.integer));
    else if (type == fields::value_type::number)
      check_number(row, x.number);
    else if (type == fields::value_type::choice)
      add(field_checker{}.named({}, static_cast<size_t>(x.integer), row.choices));
    else if (type == fields::value_type::duration)
      add(field_checker{}.duration({}, milliseconds{x.integer}, in_milliseconds(row.min), in_milliseconds(row.max)));
    else if (type == fields::value_type::time)
      add(field_checker{}.time({}, timestamp{timestamp::duration{x.integer}}));
  }

  text_encoding encoding_;
  std::vector<failure> failures_;
};

} // namespace

std::vector<failure> faults_of(const fields::any_table& table, const void* value, text_encoding encoding) {
  table_walk walk{encoding};
  walk.check_object(table, value);
  return walk.take_failures();
}

failure check_kind(const fields::any_table& table, const void* value, const void* stored) {
  for (const auto& row : table.rows)
    if (const auto* x = row.member.in(value); row.is(fields::trait::required) && !table.applies(row, value) &&
                                              !row.is_absent(x) && !row.has_equal(x, row.member.in(stored)))
      return {ec::invalid, cpp_path_of(row), table.why_not_applicable(row)};
  return {};
}

} // namespace overwatch
