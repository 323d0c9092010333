#include "runtime/cli/empty_options.hpp"

#include "runtime/cli/client/arguments.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace overwatch::cli {

namespace {

// In the filters of a bulk action, even text selects tasks.
bool may_be_empty(const CLI::Option& x) {
  constexpr std::array<std::string_view, 11> free_text{"--description", "--reason", "--by",        "--text",
                                                       "--value",       "--unit",   "--condition", "--search",
                                                       "--prefix",      "--after",  "--cursor"};
  const auto is_optional = x.get_expected_min() == 0; // a bare `--wait` has an empty result
  return is_optional || x.get_positional() ||
         (x.get_group() != "Filters" && std::ranges::contains(free_text, x.get_name()));
}

} // namespace

void refuse_empty_options(const CLI::App& app) {
  if (app.get_option_no_throw("--config-file") != nullptr)
    return;
  for (const auto* option : app.parse_order())
    if (std::ranges::contains(option->results(), "") && !may_be_empty(*option))
      throw usage_failure(option->get_name() + " is empty: give it a value, or omit it");
  for (const auto* command : app.get_subcommands())
    refuse_empty_options(*command);
}

} // namespace overwatch::cli
