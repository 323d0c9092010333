#pragma once

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "messages/fields/field.hpp"

#include <initializer_list>
#include <optional>
#include <string>

/// Reads and writes JSON by the tables of `messages/fields`.
namespace overwatch::http {

/// A value and the table of its fields. One JSON object may fill several.
struct described_target {
  template <class T>
  described_target(const fields::table<T>& all, T& x) : table{all}, value{&x} {}

  /// `x` stays empty, and nothing is required of it, unless the object has one of its fields.
  template <class T>
  described_target(const fields::table<T>& all, std::optional<T>& x) : table{all}, value{&x} {
    open_optional = [](void* any) -> void* {
      auto& optional = *static_cast<std::optional<T>*>(any);
      return optional ? &*optional : &optional.emplace();
    };
  }

  described_target(const fields::any_table& all, void* x) : table{all}, value{x} {}

  void* open() const { return open_optional != nullptr ? open_optional(value) : value; }

  const fields::any_table& table;
  void* value;
  void* (*open_optional)(void*) = nullptr;
};

/// The members that a route reads itself: those with `with_own_json`, and those that no table has.
struct own_members {
  own_members() = default;

  template <class Context, size_t N>
  own_members(const std::array<field_rule<Context>, N>& all, Context& target)
    : count{N}, rules{all.data()}, context{&target} {
    using rule = field_rule<Context>;
    name = [](const void* list, size_t i) { return static_cast<const rule*>(list)[i].name; };
    read = [](const void* list, size_t i, const input& in, void* x) {
      static_cast<const rule*>(list)[i].read(in, *static_cast<Context*>(x));
    };
  }

  size_t count = 0;
  const void* rules = nullptr;
  void* context = nullptr;
  std::string_view (*name)(const void* rules, size_t i) = nullptr;
  void (*read)(const void* rules, size_t i, const input& in, void* context) = nullptr;
};

/// Changes the fields that the object `in` names, and then applies `check_members`. Relative times start at `now`.
/// Returns whether it reported nothing.
bool read_fields(const input& in, std::initializer_list<described_target> targets, timestamp now,
                 const own_members& own = {});

/// Its first half, which reports unknown members and values out of bounds.
bool read_members(const input& in, std::initializer_list<described_target> targets, timestamp now,
                  const own_members& own = {});

/// Its second half, which reports missing members, those of another kind, and what the table's rules find. `in` is the
/// object that `target` was read from.
void check_members(const input& in, const described_target& target);

/// Reads one field of `owner`, whose type is that of the row's table.
void read_field(const input& in, const fields::row& row, void* owner, timestamp now = {});

/// Appends the value of one field.
void append_field(std::string& out, const fields::row& row, const void* value);

void add_any_fields(object_writer& json, const fields::any_table& table, const void* value);

/// Adds all fields except those with `with_own_json`, and those with `if_set` that have their default.
template <class T>
object_writer& add_fields(object_writer& json, const fields::table<T>& table, const T& value) {
  add_any_fields(json, table, &value);
  return json;
}

/// Appends an object that has just these fields, and an array of such objects.
template <class T>
void append_fields(std::string& out, const fields::table<T>& table, const T& value) {
  object_writer json{out};
  add_fields(json, table, value).close();
}

template <class T>
void append_fields(std::string& out, const fields::table<T>& table, const std::vector<T>& values) {
  append_array(out, values, [&](const T& x) { append_fields(out, table, x); });
}

/// For `object_writer::array`: appends each entry as an object with the fields of `table`.
template <class T>
auto with_fields(const fields::table<T>& table) {
  return [&table](std::string& out, const T& x) { append_fields(out, table, x); };
}

/// Appends null, one object, or an array of several.
template <class T>
void append_one_or_many(std::string& out, const fields::table<T>& table, const std::vector<T>& all) {
  if (all.empty())
    out += "null";
  else if (all.size() == 1)
    append_fields(out, table, all.front());
  else
    append_fields(out, table, all);
}

} // namespace overwatch::http
