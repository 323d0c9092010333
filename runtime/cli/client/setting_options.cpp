#include "runtime/cli/client/setting_options.hpp"

#include "config/log/log_journal.hpp"
#include "config/settings/options.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <ostream>

namespace overwatch::cli {

namespace {

// As completion reads it: the values, where there are few.
std::string values_of(const option& option) {
  std::string result;
  for (const auto value : option.rules.allowed)
    result += (result.empty() ? "{" : ",") + std::string{value};
  return result.empty() ? result : result + "}";
}

} // namespace

load_result setting_options::load() const { return load_settings(config_file, process_environment(), values); }

std::shared_ptr<setting_options> add_setting_options(CLI::App* command) {
  auto result = std::make_shared<setting_options>();
  // Weak: the command keeps the settings through its action, and a callback must not keep itself alive.
  const std::weak_ptr place{result};
  const auto add = [&](const std::string& flag, const std::string& name, const std::string& help) {
    return command->add_option_function<std::string>(
      flag, [place, name](const std::string& text) { place.lock()->values[name] = text; }, help);
  };
  const auto add_several = [&](const option& which) {
    return command
      ->add_option_function<std::vector<std::string>>(
        flag_name(which),
        [place, &which](const std::vector<std::string>& texts) {
          place.lock()->values[std::string{which.name}] = joined_texts(which, texts);
        },
        help_text(which))
      ->expected(1)
      ->take_all()
      ->allow_extra_args(false); // else CLI11 takes lists in brackets apart
  };
  command
    ->add_option("--config-file", result->config_file,
                 "Configuration file; environment variables and flags override it")
    ->type_name("FILE");
  add("--env-file", "env-file", "Read variables from this .env file; variables that are already set take precedence")
    ->type_name("FILE");
  add("--http", "http", "Listen address of the API; sets http.address and http.port")->type_name("ADDRESS:PORT");
  add("--caf", "caf", "Listen address for CAF connections; sets caf.address and caf.port")->type_name("ADDRESS:PORT");
  add("--edge", "edge", "Listen address for edge nodes; sets edge.address and edge.port")->type_name("ADDRESS:PORT");
  for (const auto& option : options()) {
    const auto section = std::string{option.name.substr(0, option.name.find('.'))};
    auto* flag =
      takes_several(option) ? add_several(option) : add(flag_name(option), std::string{option.name}, help_text(option));
    flag->type_name(values_of(option))->group("Settings: " + section);
  }
  return result;
}

std::shared_ptr<setting_options> add_setting_options(CLI::App* command, const command_context& context) {
  const bool needed = std::any_of(context.arguments.begin(), context.arguments.end(), [&](const std::string& word) {
    return word == command->get_name() || word == "completion" || word == "man-pages";
  });
  return needed ? add_setting_options(command) : std::make_shared<setting_options>();
}

void report(const console& console, const load_result& loaded) {
  for (const auto& problem : loaded.problems)
    console.err << journal_mark(severity::error) << paint(console, colour::red, "error") << ": "
                << printable(problem.to_string()) << '\n';
  for (const auto& warning : loaded.warnings)
    console.err << journal_mark(severity::warning) << paint(console, colour::yellow, "warning") << ": "
                << printable(warning.to_string()) << '\n';
}

} // namespace overwatch::cli
