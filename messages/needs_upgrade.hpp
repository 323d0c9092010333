#pragma once

#include <string_view>

namespace overwatch {

/// The `failure::field` of an `ec::unavailable` that lasts until nodes are upgraded, so that waiting does not help.
inline constexpr std::string_view needs_upgrade_field = "upgrade";

} // namespace overwatch
