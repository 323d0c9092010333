#include "runtime/cli/client/list_options.hpp"

#include "config/text/comma_list.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <algorithm>

namespace overwatch::cli {

namespace {

using list_reader = std::vector<std::string> (*)(const std::string&);

std::optional<std::vector<std::string>> as_string_array(const std::string& text) {
  const auto parsed = text.starts_with('[') ? parse_json(text) : std::nullopt;
  if (!parsed || !std::ranges::all_of(parsed->get_array(), &boost::json::value::is_string))
    return std::nullopt;
  std::vector<std::string> result;
  for (const auto& element : parsed->get_array())
    result.emplace_back(element.get_string());
  return result;
}

std::vector<std::string> read_literal(const std::string& text) {
  return as_string_array(text).value_or(std::vector{text});
}

// A list without elements stays literal, because as a filter it would select everything.
std::vector<std::string> read_comma_list(const std::string& text) {
  auto elements = as_string_array(text).value_or(split_comma_list(text));
  return elements.empty() ? std::vector{text} : elements;
}

// An option that is bound to a vector would take `--` for its own, and would split every value in brackets.
CLI::Option* add_repeatable_option(CLI::App* command, const std::string& flag, std::vector<std::string>& place,
                                   const std::string& meaning, list_reader read) {
  const CLI::callback_t store = [&place, read](const CLI::results_t& values) {
    place.clear();
    for (const auto& value : values)
      place.append_range(read(value));
    return true;
  };
  return command->add_option(flag, store, meaning)->take_all();
}

} // namespace

CLI::Option* add_list_option(CLI::App* command, const std::string& flag, std::vector<std::string>& place,
                             const std::string& meaning, const std::string& type) {
  return add_repeatable_option(command, flag, place, meaning, read_literal)->type_name(type);
}

CLI::Option* add_comma_list_option(CLI::App* command, const std::string& flag, std::vector<std::string>& place,
                                   const std::string& meaning, const std::string& type) {
  return add_repeatable_option(command, flag, place, meaning, read_comma_list)->type_name(type);
}

CLI::Validator each_is_member(const std::vector<std::string>& choices) {
  const CLI::Validator is_member = CLI::IsMember(choices);
  const auto check = [is_member](const std::string& text) {
    for (auto& element : read_comma_list(text))
      if (auto error = is_member(element); !error.empty())
        return error;
    return std::string{};
  };
  return {check, is_member.get_description()};
}

} // namespace overwatch::cli
