#include "runtime/monitoring/monitors/options.hpp"

#include "config/text/digits.hpp"
#include "config/text/duration_text.hpp"
#include "config/text/address.hpp"
#include "config/monitors/monitor_home.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/strings.hpp"
#include "messages/error_code.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <sstream>

namespace overwatch::monitors {

namespace {

bool is_option_of_every_kind(const std::string& name) {
  return name == resource_suffix_option || name == node_labels_option || name == home_option ||
         std::any_of(std::begin(common_options), std::end(common_options),
                     [&name](const option& x) { return x.name == name; });
}

std::string names_of_options(monitor_kind kind) {
  std::string result;
  for (const auto& x : all_options)
    if (x.kind == name_of(kind))
      result.append(x.name).append(x.name.back() == '.' ? "NAME, " : ", ");
  return result + strings::join(common_options, ", ", [](const option& x) { return x.name; });
}

std::optional<bool> flag(std::string_view text) {
  if (text == "yes" || text == "true")
    return true;
  if (text == "no" || text == "false")
    return false;
  return std::nullopt;
}

// Empty, or what is allowed instead.
std::string fault_of(const option& x, const std::string& value) {
  std::istringstream allowed{std::string{x.allowed}};
  switch (x.type) {
  case option_type::text:
    return {};
  case option_type::whole_number: {
    int64_t least = 0;
    int64_t most = 0;
    allowed >> least >> most;
    auto number = strings::parse_number<int64_t>(value);
    return number && *number >= least && *number <= most
             ? std::string{}
             : "an integer from " + std::to_string(least) + " to " + std::to_string(most);
  }
  case option_type::yes_or_no:
    return flag(value) ? "" : "yes or no";
  case option_type::duration:
    return parse_duration(value) ? "" : "a duration such as 30s, 5m or 1d";
  case option_type::choice: {
    std::string all;
    for (std::string word; allowed >> word;) {
      if (word == value)
        return {};
      all += (all.empty() ? "" : ", ") + word;
    }
    return "one of " + all;
  }
  }
  return {};
}

} // namespace

const option* find_option(monitor_kind kind, std::string_view name) {
  if (auto dot = name.find('.'); dot != std::string_view::npos) {
    if (dot + 1 == name.size())
      return nullptr;
    name = name.substr(0, dot + 1);
  }
  const auto* found = std::find_if(std::begin(all_options), std::end(all_options),
                                   [&](const option& x) { return x.kind == name_of(kind) && x.name == name; });
  return found == std::end(all_options) ? nullptr : found;
}

caf::error check_options(const monitor_definition& x) {
  for (const auto& [name, value] : x.options) {
    if (is_option_of_every_kind(name))
      continue;
    const auto* known = find_option(x.kind, name);
    if (known == nullptr) {
      return make_error(ec::invalid,
                        "monitors of kind " + std::string{name_of(x.kind)} + " have no option \"" + name +
                          "\"; valid options: " + names_of_options(x.kind),
                        "/options/" + name);
    }
    if (auto way_out = fault_of(*known, value); !way_out.empty())
      return wrong_option(x, name, way_out);
  }
  return {};
}

std::string text_option(const monitor_definition& x, std::string_view name) {
  if (auto set = x.options.find(std::string{name}); set != x.options.end())
    return set->second;
  const auto* known = find_option(x.kind, name);
  return known == nullptr ? std::string{} : std::string{known->fallback};
}

int64_t number_option(const monitor_definition& x, std::string_view name) {
  return strings::parse_number<int64_t>(text_option(x, name)).value_or(0);
}

bool flag_option(const monitor_definition& x, std::string_view name) {
  return flag(text_option(x, name)).value_or(false);
}

milliseconds duration_option(const monitor_definition& x, std::string_view name) {
  return parse_duration(text_option(x, name)).value_or(milliseconds{0});
}

std::vector<std::string> list_option(const monitor_definition& x, std::string_view name) {
  std::vector<std::string> result;
  std::istringstream in{text_option(x, name)};
  for (std::string item; std::getline(in >> std::ws, item, ',');)
    if (!item.empty())
      result.push_back(item.substr(0, item.find_last_not_of(' ') + 1));
  return result;
}

std::map<std::string, std::string> option_family(const monitor_definition& x, std::string_view prefix) {
  std::map<std::string, std::string> result;
  for (const auto& [name, value] : x.options)
    if (name.rfind(prefix, 0) == 0)
      result.emplace(name.substr(prefix.size()), value);
  return result;
}

caf::error wrong_option(const monitor_definition& x, std::string_view name, const std::string& way_out) {
  auto key = std::string{name};
  return make_error(ec::invalid, "option " + key + ": \"" + text_option(x, name) + "\" must be " + way_out,
                    "/options/" + key);
}

caf::error wrong_target(const monitor_definition& x, const std::string& way_out) {
  auto what = x.target.empty() ? std::string{"target: missing; it must be "}
                               : "target: \"" + without_secrets(x.target) + "\" must be ";
  return make_error(ec::invalid, what + way_out, "/target");
}

} // namespace overwatch::monitors
