#pragma once

#include "messages/time.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A replicated setting whose text is a decimal number, or a family of them whose names share a prefix.
///
/// `Value` is a count, a duration, or a `timestamp`, which is stored in `Unit`s since 1970. The name and the unit are
/// part of the storage format.
template <class Value, class Unit = Value>
struct number_setting {
  std::string_view name; ///< a prefix ends with a dot

  std::string key(std::string_view subject = {}) const { return std::string{name}.append(subject); }

  /// A time is rounded down.
  std::string encode(Value x) const {
    if constexpr (std::is_integral_v<Value>)
      return std::to_string(x);
    else
      return std::to_string(std::chrono::floor<Unit>(x - Value{}).count());
  }

  /// The text is not empty, and `encode` or a validated request has written it.
  Value decode(const std::string& text) const { return Value{static_cast<Unit>(std::stoll(text))}; }

  /// Nothing if it is not set. An empty text clears a setting.
  std::optional<Value> in(const std::map<std::string, std::string>& settings, std::string_view subject = {}) const {
    const auto found = settings.find(key(subject));
    return found != settings.end() && !found->second.empty() ? std::optional{decode(found->second)} : std::nullopt;
  }
};

} // namespace overwatch
