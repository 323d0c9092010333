#include "runtime/cli/misread_arguments.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

namespace overwatch::cli {

namespace {

using argument_position = std::vector<std::string>::const_iterator;

bool is_option_word(const std::string& word) { return word.size() > 1 && word.front() == '-'; }

/// The commands that are named before `end`, starting with `app`, and the position of the last one's name.
std::pair<std::vector<const CLI::App*>, argument_position>
commands_named_by(const CLI::App& app, const std::vector<std::string>& arguments, argument_position end) {
  std::vector<const CLI::App*> commands{&app};
  auto at = arguments.begin();
  while (!commands.back()->get_subcommands().empty()) {
    const auto* next = commands.back()->get_subcommands().front();
    const auto name = std::find_if(at + 1, end, [&](const auto& word) { return next->check_name(word); });
    if (name == end)
      break;
    commands.push_back(next);
    at = name;
  }
  return {commands, at};
}

bool lacks_all_positionals(const CLI::App& command) {
  const auto positionals = command.get_options([](const CLI::Option* x) { return x->get_positional(); });
  return !positionals.empty() && positionals.front()->get_required() &&
         std::ranges::all_of(positionals, [](const auto* x) { return x->count() == 0; });
}

// Lower is nearer: an abbreviation or one word of the name, then the number of typing errors.
std::optional<size_t> name_distance(std::string typed, const std::string& name) {
  constexpr size_t shortest_abbreviation = 3;
  if (typed.size() >= shortest_abbreviation && ('-' + name).contains('-' + typed))
    return 0;
  auto distance = strings::edit_distance(typed, name);
  for (size_t i = 1; i < typed.size(); ++i) { // swapped neighbours are one error
    std::swap(typed[i - 1], typed[i]);
    distance = std::min(distance, strings::edit_distance(typed, name) + 1);
    std::swap(typed[i - 1], typed[i]);
  }
  return distance <= std::max<size_t>(1, (typed.size() + 1) / 3) ? std::optional{distance} : std::nullopt;
}

std::string nearest_of(const std::string& typed, const std::vector<std::string>& names, const std::string& prefix) {
  constexpr size_t longest_typed = 64;
  constexpr size_t most_suggestions = 4;
  std::map<size_t, std::set<std::string>> by_distance;
  for (const auto& name : names)
    if (const auto distance = name_distance(strings::lower(typed.substr(0, longest_typed)), name))
      by_distance[*distance].insert(name);
  if (by_distance.empty() || by_distance.begin()->second.size() > most_suggestions)
    return {};
  std::string result;
  for (const auto& name : by_distance.begin()->second)
    result.append(result.empty() ? "`" : " or `").append(prefix).append(name).append("`");
  return result;
}

} // namespace

std::optional<std::vector<std::string>> corrected_arguments(const CLI::App& app, std::vector<std::string> arguments) {
  if (const auto unknown = app.remaining(true); !unknown.empty()) {
    if (unknown.front() != "help")
      return std::nullopt;
    std::replace(arguments.begin() + 1, arguments.end(), unknown.front(), std::string{"--help"});
    return arguments;
  }
  const auto [commands, name] = commands_named_by(app, arguments, arguments.end());
  if (!lacks_all_positionals(*commands.back()))
    return std::nullopt;
  const auto first = arguments.begin() + (name - arguments.cbegin()) + 1;
  for (auto at = first; at != arguments.end(); ++at) {
    const auto* option = is_option_word(*at) ? commands.back()->get_option_no_throw(*at) : nullptr;
    const auto end = std::find_if(at + 1, arguments.end(), is_option_word);
    if (option == nullptr || end - (at + 1) <= option->get_items_expected_min())
      continue;
    if (option->get_items_expected_min() == 0 && parse_duration(*(end - 1)))
      continue; // as in `--wait 30s`
    std::rotate(first, end - 1, end);
    return arguments;
  }
  return std::nullopt;
}

std::string suggestion_for(const CLI::App& app, const std::vector<std::string>& arguments) {
  const auto unknown = app.remaining(true);
  const auto at = std::find_first_of(arguments.begin() + 1, arguments.end(), unknown.begin(), unknown.end());
  if (at == arguments.end())
    return {};
  const auto commands = commands_named_by(app, arguments, at).first;
  std::vector<std::string> names;
  if (is_option_word(*at)) {
    for (const auto* command : commands)
      for (const auto* option : command->get_options())
        names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
    const auto flag = at->substr(0, at->find('='));
    return nearest_of(flag.substr(std::min(flag.find_first_not_of('-'), flag.size())), names, "--");
  }
  std::string prefix;
  for (const auto* command : commands)
    prefix += command->get_name() + ' ';
  for (const auto* command : commands.back()->get_subcommands([](const CLI::App*) { return true; }))
    names.push_back(command->get_name());
  return nearest_of(*at, names, prefix);
}

} // namespace overwatch::cli
