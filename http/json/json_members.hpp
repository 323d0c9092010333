#pragma once

#include "config/text/json_member.hpp"

#include <boost/json.hpp>

#include <string_view>

/// Access to the members of a JSON object that may lack them.
namespace overwatch::http {

namespace json = boost::json;

/// Null if `x` is null, is no object or has no such member, so calls can be nested.
inline const json::value* member_of(const json::object* x, std::string_view name) {
  return x == nullptr ? nullptr : x->if_contains(name);
}

inline const json::value* member_of(const json::value* x, std::string_view name) {
  return x == nullptr ? nullptr : member_of(x->if_object(), name);
}

/// Empty unless the member is a string.
template <class Json>
std::string_view member_text(const Json* x, std::string_view name) {
  const auto* member = member_of(x, name);
  return member == nullptr ? std::string_view{} : if_text(*member).value_or(std::string_view{});
}

/// Null unless the member is an object.
inline const json::object* object_in(const json::object& x, std::string_view name) {
  const auto* member = x.if_contains(name);
  return member == nullptr ? nullptr : member->if_object();
}

/// The member, which becomes an empty object or array unless it is one.
inline json::object& object_at(json::object& x, std::string_view name) {
  auto& member = x[name];
  return member.is_object() ? member.get_object() : member.emplace_object();
}

inline json::array& array_at(json::object& x, std::string_view name) {
  auto& member = x[name];
  return member.is_array() ? member.get_array() : member.emplace_array();
}

} // namespace overwatch::http
