#pragma once

#include "actors/state/values/number_setting.hpp"
#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// A paused tenant is a setting, so that every partition has it: `paused_tenants.<fairness key>` = the time of the
/// pause. Needs `tenant_pause_format`.
inline constexpr std::string_view paused_tenants_setting = "paused_tenants.";
inline constexpr number_setting<timestamp, std::chrono::microseconds> tenant_paused_at{paused_tenants_setting};

/// The fairness key that a setting pauses; nothing for other settings.
inline std::optional<std::string> tenant_of_setting(std::string_view setting) {
  return setting_suffix(setting, paused_tenants_setting);
}

} // namespace overwatch
