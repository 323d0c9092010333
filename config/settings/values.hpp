#pragma once

#include "config/settings/document.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace overwatch {

/// Where the value of an option lives. Its alternative is the type of the option.
using value_ref =
  std::variant<std::string*, uint16_t*, uint32_t*, double*, std::chrono::seconds*, std::vector<std::string>*,
               std::map<std::string, uint32_t>*, std::map<std::string, std::string>*>;

/// What a value may be, beside its type.
struct value_rules {
  int64_t minimum = 0;                   ///< of numbers, durations (seconds) and the numbers of a map
  int64_t maximum = 0;                   ///< likewise
  std::vector<std::string_view> allowed; ///< of text, in lower case; empty: any
  bool task_types = false;               ///< list entries or map keys are names of task types
  bool paths = false;                    ///< list entries are paths, which may have commas
  bool secret = false;                   ///< never shown, also not when it is refused
};

inline const value_rules any_text{};
inline const value_rules secret_text{0, 0, {}, false, false, true};
inline value_rules between(int64_t minimum, int64_t maximum) { return {minimum, maximum, {}, false}; }
inline value_rules one_of(std::vector<std::string_view> allowed) { return {0, 0, std::move(allowed), false}; }

/// Puts a value of a file into its place. Empty when it fits, otherwise what is allowed instead
/// ("must be a whole number from 0 to 65535, not text"); the place is unchanged then.
std::string assign(value_ref place, const value_rules& rules, const config_value& value);

/// Likewise for text of the environment or the command line: `8080`, `1m30s`, `info`, `a,b`, `noop=4,resize=2`, and
/// lists and maps as in `value_lists.hpp`. A duration without a unit counts in seconds.
std::string assign_text(value_ref place, const value_rules& rules, std::string_view text);

/// True for lists and maps.
bool is_collection(value_ref place);

/// Adds the entries of a list or map to another one of its type; of a key that both have, the new value counts.
void append(value_ref to, value_ref more);

/// The value as `assign_text` reads it.
std::string value_text(value_ref place);

/// "whole number, 0 to 65535", "one of trace, debug, info", ...
std::string describe_values(value_ref place, const value_rules& rules);

/// 1 to 64 characters of a-z, 0-9, `_`, `.`, `-`.
bool names_task_type(std::string_view text);

/// `30s`, `10min`, `24h`: the largest unit that divides it.
std::string duration_text(std::chrono::seconds duration);

/// The entry of `known` that is most likely meant by `name`; none when all are too different.
std::optional<std::string> nearest_name(std::string_view name, const std::vector<std::string>& known);

} // namespace overwatch
