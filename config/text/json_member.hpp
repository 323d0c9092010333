#pragma once

#include "config/text/json.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A text in an object; empty when it is missing or something else.
inline std::string text_in(const boost::json::object& x, std::string_view name) {
  const auto* value = x.if_contains({name.data(), name.size()});
  return std::string{value == nullptr ? std::string_view{} : if_text(*value).value_or(std::string_view{})};
}

/// Likewise, of what may be no object.
inline std::string text_in(const boost::json::value& x, std::string_view name) {
  const auto* object = x.if_object();
  return object == nullptr ? std::string{} : text_in(*object, name);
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
