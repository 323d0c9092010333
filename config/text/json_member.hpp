#pragma once

#include "config/text/json.hpp"

#include <optional>
#include <string>
#include <string_view>

/// Access to the members of a JSON object that may lack them.
namespace overwatch {

/// Null if `x` is null, is no object or has no such member, so calls can be nested.
inline const boost::json::value* member_of(const boost::json::object* x, std::string_view name) {
  return x == nullptr ? nullptr : x->if_contains(name);
}

inline const boost::json::value* member_of(const boost::json::value* x, std::string_view name) {
  return x == nullptr ? nullptr : member_of(x->if_object(), name);
}

/// Empty unless the member is a string.
template <class Json>
std::string_view member_text(const Json* x, std::string_view name) {
  const auto* member = member_of(x, name);
  return member == nullptr ? std::string_view{} : if_text(*member).value_or(std::string_view{});
}

/// Null unless the member is an object.
inline const boost::json::object* object_in(const boost::json::object& x, std::string_view name) {
  const auto* member = x.if_contains(name);
  return member == nullptr ? nullptr : member->if_object();
}

/// The member, which becomes an empty object or array unless it is one.
inline boost::json::object& object_at(boost::json::object& x, std::string_view name) {
  auto& member = x[name];
  return member.is_object() ? member.get_object() : member.emplace_object();
}

inline boost::json::array& array_at(boost::json::object& x, std::string_view name) {
  auto& member = x[name];
  return member.is_array() ? member.get_array() : member.emplace_array();
}

/// A copy of `member_text`.
inline std::string text_in(const boost::json::object& x, std::string_view name) {
  return std::string{member_text(&x, name)};
}

inline std::string text_in(const boost::json::value& x, std::string_view name) {
  return std::string{member_text(&x, name)};
}

/// A number in an object; nothing when it is missing or of another type.
inline std::optional<double> number_in(const boost::json::object& x, std::string_view name) {
  const auto* value = x.if_contains(name);
  return value == nullptr ? std::nullopt : number_of(*value);
}

/// False also when the member is missing or is not a boolean.
inline bool is_true_in(const boost::json::object& x, std::string_view name) {
  const auto* value = x.if_contains(name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

/// An array in an object; an empty one when it is missing or of another type.
inline const boost::json::array& array_in(const boost::json::object& x, std::string_view name) {
  static const boost::json::array none;
  const auto* value = x.if_contains(name);
  return value != nullptr && value->is_array() ? value->get_array() : none;
}

} // namespace overwatch
