#pragma once

#include "messages/access.hpp"

#include <string_view>

namespace overwatch {

/// Whether the cluster is open to strangers is a setting: the name of an `access_mode`. The first entry of a cluster's
/// log closes it. A log that says nothing is from before there were keys, and whoever used that goes on.
inline constexpr std::string_view access_setting = "access";

inline access_mode access_mode_of(std::string_view value) {
  return value.empty() || value == name_of(access_mode::open) ? access_mode::open : access_mode::closed;
}

} // namespace overwatch
