#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Lists in one string. A comma separates elements, `\,` is a comma within one, and every other backslash is literal.
namespace overwatch {

/// Omits empty elements.
std::vector<std::string> split_comma_list(std::string_view text);

/// The list that has only `element`. Do not join such lists, because an element may end in a backslash.
std::string escape_commas(std::string_view element);

} // namespace overwatch
