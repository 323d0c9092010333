#pragma once

#include <map>
#include <string>
#include <string_view>

namespace overwatch {

/// The setting that says what all nodes log: a name of `severity`.
inline constexpr std::string_view log_level_setting = "log.level";

/// Makes it the level of this process's log, or `configured` when it is not set.
void follow_log_level(const std::map<std::string, std::string>& settings, const std::string& configured);

/// The configuration was read again: this counts from now on where `follow_log_level` is told a configured level.
void set_configured_log_level(const std::string& configured);

} // namespace overwatch
