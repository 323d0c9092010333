#pragma once

#include "messages/fields/value_access.hpp"

#include <array>
#include <functional>
#include <initializer_list>
#include <limits>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

/// The notation in which a resource lists its fields. A field's type and default are those of its C++ member, so its
/// row adds only the name, the text and the bounds.
namespace overwatch::fields {

struct any_table;

/// What a row can state about its field, as bits. The methods of `row` explain them.
namespace trait {
inline constexpr unsigned required = 1;
inline constexpr unsigned takes_null = 2;
inline constexpr unsigned shows_null = 4;
inline constexpr unsigned nullable = takes_null | shows_null;
inline constexpr unsigned alternative = 8;
inline constexpr unsigned own_json = 16;
inline constexpr unsigned any_bytes = 32;
inline constexpr unsigned store_key = 64;
inline constexpr unsigned no_default = 128;
inline constexpr unsigned optional_member = 256;
inline constexpr unsigned read_last = 512;
inline constexpr unsigned empty_names = 1024;
} // namespace trait

/// How JSON spells an integer. `json` is for a string that holds a JSON value, or is empty for null.
enum class notation : uint8_t { plain, weekdays, time_of_day, file_mode, json };

/// One field. In a list or a map, the bounds, choices and parts are those of each entry.
struct row {
  std::string_view name;
  std::string_view text;
  const value_access* access = nullptr;
  member_access member{};
  const void* usual = nullptr; ///< the default value, which the table sets

  double min = std::numeric_limits<double>::lowest(); ///< of a number, of milliseconds, or of a string's bytes
  double max = std::numeric_limits<double>::max();
  size_t min_entries = 0;
  size_t max_entries = std::numeric_limits<size_t>::max();
  std::vector<std::string_view> choices{};
  const any_table* parts = nullptr;
  notation spelling = notation::plain;
  std::optional<int64_t> kind{};
  std::optional<std::string_view> cpp_name{};
  unsigned traits = 0;

  row& between(double low, double high);
  row& between(milliseconds low, milliseconds high);
  row& at_least(double low) { return between(low, max); }
  row& bytes(size_t low, size_t high) { return between(static_cast<double>(low), static_cast<double>(high)); }
  row& entries(size_t low, size_t high);
  row& spelled_as(notation x);

  /// The fields of an object.
  row& of(const any_table& x);

  /// The names of an enumeration. For a string, they are the well-known values, which JSON may spell in any case.
  template <size_t N>
  row& one_of(const std::array<std::string_view, N>& names) {
    choices.assign(names.begin(), names.end());
    return *this;
  }

  /// The field belongs to one value of the field `kind`, and `required` applies only there.
  template <class Enum>
  row& only_for(Enum x) {
    kind = static_cast<int64_t>(x);
    return *this;
  }

  /// The name in the errors that a C++ program gets. An empty one adds nothing to the path.
  row& known_in_cpp_as(std::string_view x);

  row& required() { return with(trait::required); }
  row& or_null() { return with(trait::nullable); }        ///< JSON has null for the default
  row& takes_null() { return with(trait::takes_null); }   ///< likewise, but only in requests
  row& alternative() { return with(trait::alternative); } ///< JSON has exactly one of the rows with this trait
  row& with_own_json() { return with(trait::own_json); }  ///< its route reads and writes it, and its schema is by hand
  row& any_bytes() { return with(trait::any_bytes); }     ///< it need not be UTF-8
  row& store_key() { return with(trait::store_key); }     ///< it is part of a key in the store, which ends at a NUL
  row& without_default() { return with(trait::no_default); } ///< its route decides what an omitted value means
  row& if_set() { return with(trait::optional_member); }     ///< a response omits it while it has the default
  row& read_last() { return with(trait::read_last); }        ///< setting it depends on the other fields
  row& empty_names() { return with(trait::empty_names); }    ///< a C++ program may put the empty name into this map
  row& with(unsigned more);

  bool is(unsigned x) const { return (traits & x) != 0; }
  bool is_signed() const { return min < 0 && min > std::numeric_limits<double>::lowest(); } ///< of an integer
  size_t min_bytes() const;
  size_t max_bytes() const;
  milliseconds min_duration() const { return milliseconds{static_cast<int64_t>(min)}; }
  milliseconds max_duration() const { return milliseconds{static_cast<int64_t>(max)}; }

  /// Both take the field's value, not its owner. An object is absent if its first field is required and absent.
  bool has_equal(const void* x, const void* y) const;
  bool is_absent(const void* x) const;
};

/// The row of a data member, or of a member of that member.
template <auto... Members>
row field(std::string_view name, std::string_view text) {
  using path = member_path<Members...>;
  return {name, text, &access_to<typename path::type>, {&typeid(typename path::owner), path::in, path::in_mutable}};
}

/// The row of a scalar that is no data member: `Get(const Owner&)` returns it, and `Set(Owner&, value)` changes it.
template <auto Get, auto Set = nullptr>
row view(std::string_view name, std::string_view text) {
  return {name, text, &access_by_functions<Get, Set>, access_to_owner(Get)};
}

/// The row `by` of a request.
template <auto Member>
row author_field() {
  return field<Member>("by", "Who makes the change.").bytes(0, task_limits::label_bytes);
}

/// The row `reason` of a request.
template <auto Member>
row reason_field() {
  return field<Member>("reason", "The reason.").bytes(0, task_limits::message_bytes);
}

/// What is wrong with a field, given the others.
struct fault {
  std::string_view field; ///< the name of a row of the same table
  std::string message;
  bool is_missing = false;
};
using faults = std::vector<fault>;

struct any_table {
  std::string_view name; ///< by which `http/openapi` refers to it
  std::vector<row> rows;
  std::function<void(const void*, faults&)> rules; ///< may be empty

  /// Null if there is none.
  const row* find(std::string_view field) const;

  /// Whether `x` is a field of the kind that `owner` has.
  bool applies(const row& x, const void* owner) const;

  /// What the rules find in `owner`, whose fields must be within their bounds.
  faults broken_rules(const void* owner) const;

  /// The message about a field that does not apply.
  std::string why_not_applicable(const row& x) const;

protected:
  any_table(std::string_view table_name, std::vector<row> all, const void* defaults, const std::type_info& owner);
};

/// The fields of `T`, and a pure function with the rules that span several of them.
template <class T>
struct table : any_table {
  table(std::string_view table_name, std::vector<row> all, void (*check)(const T&, faults&) = nullptr)
    : any_table{table_name, std::move(all), &defaults(), typeid(T)} {
    if (check != nullptr)
      rules = [check](const void* x, faults& out) { check(*static_cast<const T*>(x), out); };
  }

private:
  static const T& defaults() {
    static const T x{};
    return x;
  }
};

} // namespace overwatch::fields
