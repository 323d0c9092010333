#pragma once

#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A paused task type is a setting: `paused_types.<type>` = 1. Needs `paused_types_format`.
inline constexpr std::string_view paused_types_setting = "paused_types.";

/// The type that a setting pauses; nothing for other settings.
inline std::optional<std::string> paused_type(std::string_view setting) {
  return setting_suffix(setting, paused_types_setting);
}

} // namespace overwatch
