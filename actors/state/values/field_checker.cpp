#include "actors/state/values/field_checker.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/encoding.hpp"
#include "config/text/json_scan.hpp"
#include "config/text/strings.hpp"

#include <cmath>
#include <sstream>

namespace overwatch {

namespace {

// Deeper text could not be returned as JSON over REST.
constexpr size_t max_checked_json_depth = 32;

} // namespace

field_checker& field_checker::refuse(std::string_view field, std::string message) {
  return part(field, {ec::invalid, {}, std::move(message)});
}

field_checker& field_checker::part(std::string_view prefix, failure x) {
  if (x && !fault_) {
    fault_ = std::move(x);
    fault_.field.insert(0, prefix);
  }
  return *this;
}

field_checker& field_checker::require(bool condition, std::string_view field, std::string_view message) {
  return condition ? *this : refuse(field, std::string{message});
}

field_checker& field_checker::text(std::string_view field, std::string_view x, size_t max_bytes) {
  if (x.size() <= max_bytes)
    return *this;
  return refuse(field,
                "has " + std::to_string(x.size()) + " bytes; at most " + std::to_string(max_bytes) + " are allowed");
}

field_checker& field_checker::utf8(std::string_view field, std::string_view x) {
  return require(is_utf8(x), field, "is not UTF-8: convert the text from its encoding");
}

field_checker& field_checker::count(std::string_view field, uint64_t x, uint64_t min, uint64_t max) {
  if (x >= min && x <= max)
    return *this;
  return refuse(field, std::to_string(x) + " is not between " + std::to_string(min) + " and " + std::to_string(max));
}

field_checker& field_checker::time(std::string_view field, const std::optional<timestamp>& x) {
  if (!x || (*x >= earliest_time && *x <= latest_time))
    return *this;
  return refuse(field, std::to_string(x->time_since_epoch().count()) +
                         " microseconds since 1970 is out of range: use a time in the years 0 to 9999");
}

field_checker& field_checker::finite(std::string_view field, std::optional<double> x) {
  return !x || std::isfinite(*x) ? *this : refuse(field, std::to_string(*x) + " is not allowed: use a finite number");
}

field_checker& field_checker::json(std::string_view field, std::string_view x) {
  if (x.empty() || fault_)
    return *this;
  const auto value = scan_json(x, max_checked_json_depth);
  return require(value && value->bytes == x.size(), field,
                 "is not valid JSON: use UTF-8, quote strings, avoid nan and inf, and nest at most 32 levels");
}

field_checker& field_checker::json_object(std::string_view field, std::string_view x) {
  const auto first = x.find_first_not_of(" \t\r\n");
  return json(field, x).require(first == std::string_view::npos || x[first] == '{', field,
                                "is not a JSON object: wrap the value, as in {\"value\": 1}");
}

void field_checker::refuse_duration(std::string_view field, double seconds, milliseconds min, milliseconds max) {
  std::ostringstream message;
  message.precision(13);
  message << seconds << " s is not between " << duration_in_words(min) << " and " << duration_in_words(max);
  refuse(field, message.str());
}

void field_checker::refuse_number(std::string_view field, size_t number, const std::vector<std::string_view>& names) {
  refuse(field, "number " + std::to_string(number) + " is not one of: " + strings::join(names, ", "));
}

} // namespace overwatch
