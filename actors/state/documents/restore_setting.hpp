#pragma once

#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// `restoring.<node>` is set while the control partition starts nothing on that node because its files must be restored
/// first. The other partitions get it like every setting, and do the same.
inline constexpr std::string_view restoring_prefix = "restoring.";

inline std::string restoring_setting(std::string_view node) { return std::string{restoring_prefix}.append(node); }

/// The node that a setting holds; nothing for other settings.
inline std::optional<std::string> restoring_node(std::string_view setting) {
  return setting_suffix(setting, restoring_prefix);
}

/// `away.<node>` has the time at which a node left, from when an undo begins to wait for it until it returns.
inline std::string away_setting(std::string_view node) { return std::string{"away."}.append(node); }

} // namespace overwatch
