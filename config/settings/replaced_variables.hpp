#pragma once

#include "config/settings/options.hpp"

#include <map>
#include <optional>
#include <string>

/// What environment variables of the systems that Overwatch replaces say to its options.
namespace overwatch {

struct replaced_variable {
  std::string name;
  std::string text;    ///< as the option takes it
  std::string warning; ///< empty: it says what the option can be
};

/// The value that the text of any variable gives to an option. Numbers, durations and choices lose the comment and the
/// quotes of an env file that was passed on line by line.
std::string variable_value(const option& which, const std::string& text);

/// The first in `which.seed_variable` that says something. One that asks for more than the option can be gets the most
/// that it can be, with a warning; those of Overwatch's own do not.
std::optional<replaced_variable> find_replaced_variable(const option& which,
                                                        const std::map<std::string, std::string>& environment);

/// Heady's `PORT`. Many programs have one of this name, so it counts only where a variable of Heady alone is set, too.
std::optional<std::string> find_heady_port(const std::map<std::string, std::string>& environment);

} // namespace overwatch
