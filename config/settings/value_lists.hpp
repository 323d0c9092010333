#pragma once

#include "config/settings/document.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Lists and maps as variables and command lines have them: between commas, as JSON, or as a config file has them.
namespace overwatch {

/// `["a", "b"]`; nothing when `text` is no list in brackets, `unusable` when it begins like one.
std::optional<config_value> bracketed_list(std::string_view text);

/// `{"a": 1}` or `{ a = 1 }`, likewise.
std::optional<config_value> bracketed_map(std::string_view text);

/// What stands between commas, without the blanks around it; empty entries are left out. A comma in brackets or braces
/// belongs to a pattern. With `paths`, one in an absolute path belongs to it unless another absolute path follows.
std::vector<std::string> comma_entries(std::string_view text, bool paths);

/// The text that all of these functions read as `entries`: with commas where that is clear, else JSON.
std::string list_text(const std::vector<std::string>& entries);
std::string map_text(const std::map<std::string, std::string>& entries);

} // namespace overwatch
