#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A paused task type is a setting: `paused_types.<type>` = 1. Needs `paused_types_format`.
inline constexpr std::string_view paused_types_setting = "paused_types.";

/// The type that a setting pauses; nothing for other settings.
inline std::optional<std::string> paused_type(std::string_view setting) {
  if (setting.substr(0, paused_types_setting.size()) != paused_types_setting)
    return std::nullopt;
  return std::string{setting.substr(paused_types_setting.size())};
}

} // namespace overwatch
