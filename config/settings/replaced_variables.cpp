#include "config/settings/replaced_variables.hpp"

#include "config/settings/env_file.hpp"

namespace overwatch {

namespace {

using variables = std::map<std::string, std::string>;

const std::string* find_text(const variables& environment, const std::string& name) {
  auto found = environment.find(name);
  return found == environment.end() || found->second.empty() ? nullptr : &found->second;
}

std::optional<int64_t> whole_number(const std::string& text) {
  constexpr size_t most_digits = 15;
  if (text.empty() || text.size() > most_digits || text.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  return std::stoll(text);
}

/// In the units of the option. Nothing: it says nothing to it.
std::optional<std::string> in_own_units(const std::string& name, const std::string& text) {
  if (name.ends_with("_ENABLED")) // of an interval that 0 turns off; all but "false" is on
    return text == "false" ? std::optional<std::string>{"0"} : std::nullopt;
  auto number = whole_number(text);
  if (number && name.ends_with("_MS"))
    return std::to_string((*number + 999) / 1000); // rounded up, so that a short time does not become none
  return text;
}

} // namespace

std::string variable_value(const option& which, const std::string& text) {
  settings defaults;
  const auto place = which.field(defaults);
  const bool is_free_text =
    is_collection(place) || (std::holds_alternative<std::string*>(place) && which.rules.allowed.empty());
  return is_free_text ? text : std::string{without_env_syntax(text)};
}

std::optional<replaced_variable> find_replaced_variable(const option& which, const variables& environment) {
  for (const auto& name : seed_variables(which)) {
    const auto* found = find_text(environment, name);
    auto text = found == nullptr ? std::nullopt : in_own_units(name, variable_value(which, *found));
    if (!text)
      continue;
    auto most = which.rules.maximum;
    auto number = whole_number(*text);
    if (name.starts_with("OVERWATCH_") || most == 0 || !number || *number <= most)
      return replaced_variable{name, *text, {}};
    settings largest;
    set_option(which, largest, std::to_string(most));
    return replaced_variable{name, std::to_string(most),
                             "`" + std::string{which.name} + "` is limited to " + option_text(which, largest) +
                               ", which is used instead of " + variable_value(which, *found)};
  }
  return std::nullopt;
}

std::optional<std::string> find_heady_port(const variables& environment) {
  const auto* port = find_text(environment, "PORT");
  if (port == nullptr)
    return std::nullopt;
  for (const auto& one : options())
    for (const auto& name : seed_variables(one))
      if (name.starts_with("HC_") && find_text(environment, name) != nullptr)
        return std::string{without_env_syntax(*port)};
  return std::nullopt;
}

} // namespace overwatch
