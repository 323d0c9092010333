#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// The part of a setting's name after `prefix`; nothing if the name does not start with `prefix`.
inline std::optional<std::string> setting_suffix(std::string_view setting, std::string_view prefix) {
  if (!setting.starts_with(prefix))
    return std::nullopt;
  return std::string{setting.substr(prefix.size())};
}

} // namespace overwatch
