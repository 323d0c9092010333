#pragma once

#include "messages/error_code.hpp"
#include "messages/fields/field.hpp"

#include <vector>

/// Checks a C++ value against its table in `messages/fields`. These are pure functions.
namespace overwatch {

/// `any` is for tasks, which every release has accepted with names in other encodings.
enum class text_encoding : uint8_t { utf8, any };

/// All that is wrong with `value`, whose type is that of the table. The rules run once the bounds hold.
std::vector<failure> faults_of(const fields::any_table& table, const void* value, text_encoding encoding);

/// The first of them, because a response to a C++ program has room for one.
template <class T>
failure check_fields(const fields::table<T>& table, const T& value, text_encoding encoding = text_encoding::utf8) {
  const auto all = faults_of(table, &value, encoding);
  return all.empty() ? failure{} : all.front();
}

/// Refuses a field that only another kind requires, because it would be ignored. What `stored` already has is accepted,
/// so that a program can read a definition, change its kind and store it.
failure check_kind(const fields::any_table& table, const void* value, const void* stored);

} // namespace overwatch
