#include "runtime/cli/render/field_text.hpp"

#include "config/text/strings.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <chrono>

namespace overwatch::cli {

std::string joined_field(const boost::json::value& value, std::string_view name) {
  if (const auto* field = find_field(value, name); field != nullptr && field->is_object())
    return strings::join(field->get_object(), ", ",
                         [](const auto& x) { return std::string{x.key()} + '=' + text_of(x.value()); });
  return strings::join(list_of(value, name), ", ", [](const auto& x) { return text_of(x); });
}

std::string duration_field(const boost::json::value& value, std::string_view name) {
  const auto seconds = number_of(value, name);
  return seconds ? format_duration(*seconds) : std::string{};
}

std::string bytes_field(const boost::json::value& value, std::string_view name) {
  return format_bytes(number_of(value, name).value_or(0));
}

std::string time_since_field(const boost::json::value& value, std::string_view name, std::optional<timestamp> end) {
  const auto start = parse_api_time(text_of(value, name));
  return start && end ? format_duration(std::max(0.0, std::chrono::duration<double>(*end - *start).count())) : "";
}

} // namespace overwatch::cli
