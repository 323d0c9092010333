#pragma once

#include "actors/state/values/number_setting.hpp"
#include "actors/state/values/setting_suffix.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// `awaited_class.<id>` is set while the tasks of a `blocking_class` keep their position although no worker fits them.
/// Its value is the end of that time. Only the next leader reads it.
inline constexpr std::string_view awaited_class_prefix = "awaited_class.";
inline constexpr number_setting<timestamp, milliseconds> awaited_until{awaited_class_prefix};

inline std::string awaited_class_setting(uint64_t id) { return std::string{awaited_class_prefix} + std::to_string(id); }

/// The class that a setting names; nothing for other settings.
inline std::optional<uint64_t> awaited_class(std::string_view setting) {
  const auto id = setting_suffix(setting, awaited_class_prefix);
  return id ? std::optional<uint64_t>{std::stoull(*id)} : std::nullopt;
}

} // namespace overwatch
