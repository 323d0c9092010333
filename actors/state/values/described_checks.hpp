#pragma once

#include "messages/error_code.hpp"
#include "messages/fields/field.hpp"

/// Checks a C++ value against its table in `messages/fields`. These are pure functions.
namespace overwatch {

/// `any` is for tasks, which every release has accepted with names in other encodings.
enum class text_encoding : uint8_t { utf8, any };

/// `value` has the type of the table. The rules run once the bounds hold.
failure first_fault_of(const fields::any_table& table, const void* value, text_encoding encoding);

/// The first fault, because a response to a C++ program has room for one.
template <class T>
failure check_fields(const fields::table<T>& table, const T& value, text_encoding encoding = text_encoding::utf8) {
  return first_fault_of(table, &value, encoding);
}

/// Checks one field alone. `value` has the type of the row's member.
failure check_field(const fields::row& row, const void* value, text_encoding encoding);

/// Refuses a field that only another kind requires, because it would be ignored. What `stored` already has is accepted,
/// so that a program can read a definition, change its kind and store it.
failure check_kind(const fields::any_table& table, const void* value, const void* stored);

} // namespace overwatch
