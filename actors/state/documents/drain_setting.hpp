#pragma once

#include "actors/state/values/number_setting.hpp"
#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// That a node is drained is a setting: `drain.<node>` = when the rest goes back to the queue, or `timestamp{}` for
/// never.
inline constexpr std::string_view drain_prefix = "drain.";
inline constexpr number_setting<timestamp, std::chrono::seconds> drain_end{drain_prefix};

inline std::string drain_setting(std::string_view node) { return std::string{drain_prefix}.append(node); }

/// The node that a setting drains; nothing for other settings.
inline std::optional<std::string> drained_node(std::string_view setting) {
  return setting_suffix(setting, drain_prefix);
}

} // namespace overwatch
