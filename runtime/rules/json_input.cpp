#include "runtime/rules/json_input.hpp"

#include "config/text/json.hpp"

#include <cmath>

namespace overwatch {

namespace {

constexpr size_t max_json_input_depth = 64;

// NOLINTNEXTLINE(misc-no-recursion): the parser has limited the depth
script_value json_input_of(const boost::json::value& x) {
  if (const auto* object = x.if_object()) {
    auto result = script_value::make(script_value::kind::object);
    for (const auto& member : *object)
      result.fields[std::string{member.key().data(), member.key().size()}] = json_input_of(member.value());
    return result;
  }
  if (const auto* array = x.if_array()) {
    auto result = script_value::make(script_value::kind::list);
    for (const auto& item : *array)
      result.items.push_back(json_input_of(item));
    return result;
  }
  if (x.is_bool())
    return x.get_bool();
  if (const auto text = if_text(x))
    return *text;
  if (const auto integer = integer_of(x))
    return *integer;
  const auto number = number_of(x);
  return number && std::isfinite(*number) ? script_value{*number} : script_value{};
}

} // namespace

script_value json_input(std::string_view text) {
  boost::json::value parsed;
  return text.empty() || parse_json(text, {}, parsed, max_json_input_depth) ? script_value{} : json_input_of(parsed);
}

} // namespace overwatch
