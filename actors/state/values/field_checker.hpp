#pragma once

#include "messages/error_code.hpp"
#include "messages/time.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// Validates the fields of a value in a chain of calls, and keeps the first failure. `field` is a JSON pointer.
class field_checker {
public:
  operator failure() const { return fault_; }

  /// Takes the failure of a part, whose own field continues `prefix`.
  field_checker& part(std::string_view prefix, failure x);

  field_checker& require(bool condition, std::string_view field, std::string_view message);
  field_checker& text(std::string_view field, std::string_view x, size_t max_bytes);
  field_checker& utf8(std::string_view field, std::string_view x);
  field_checker& count(std::string_view field, uint64_t x, uint64_t min, uint64_t max);
  field_checker& time(std::string_view field, const std::optional<timestamp>& x);
  field_checker& finite(std::string_view field, std::optional<double> x);

  /// Empty text is accepted: it means that there is no value.
  field_checker& json(std::string_view field, std::string_view x);
  field_checker& json_object(std::string_view field, std::string_view x);

  /// Compares in the unit of `x`, so that no value overflows.
  template <class Duration>
  field_checker& duration(std::string_view field, Duration x, milliseconds min, milliseconds max) {
    if (x < std::chrono::duration_cast<Duration>(min) || x > std::chrono::duration_cast<Duration>(max))
      refuse_duration(field, std::chrono::duration<double>{x}.count(), min, max);
    return *this;
  }

  /// A program may cast any number to an enumeration, or be built against a later version.
  template <class Enum, size_t N>
  field_checker& named(std::string_view field, Enum x, const std::array<std::string_view, N>& names) {
    if (static_cast<size_t>(x) >= N)
      refuse_number(field, static_cast<size_t>(x), {names.begin(), names.end()});
    return *this;
  }

  field_checker& named(std::string_view field, size_t x, const std::vector<std::string_view>& names) {
    if (x >= names.size())
      refuse_number(field, x, names);
    return *this;
  }

  template <class Enum, size_t N>
  field_checker& named(std::string_view field, const std::optional<Enum>& x,
                       const std::array<std::string_view, N>& names) {
    return x ? named(field, *x, names) : *this;
  }

  template <class Enum, size_t N>
  field_checker& named(std::string_view field, const std::vector<Enum>& xs,
                       const std::array<std::string_view, N>& names) {
    return each(field, xs, [&](Enum x) -> failure { return field_checker{}.named({}, x, names); });
  }

  /// `check` returns the failure of one element.
  template <class T, class Check>
  field_checker& each(std::string_view field, const std::vector<T>& xs, Check check) {
    for (size_t i = 0; i < xs.size() && !fault_; ++i)
      if (failure x = check(xs[i]))
        part(std::string{field} + '/' + std::to_string(i), std::move(x));
    return *this;
  }

private:
  field_checker& refuse(std::string_view field, std::string message);
  void refuse_duration(std::string_view field, double seconds, milliseconds min, milliseconds max);
  void refuse_number(std::string_view field, size_t number, const std::vector<std::string_view>& names);

  failure fault_;
};

} // namespace overwatch
