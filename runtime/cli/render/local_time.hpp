#pragma once

#include "messages/time.hpp"

#include <optional>
#include <string>
#include <string_view>

/// Times in the zone of the variable TZ, or else of this machine.
namespace overwatch::cli {

/// `2026-11-22 06:06:16 CET`
std::string local_time(timestamp time);

/// Reads `2026-12-20 10:00`, with or without seconds, `T` between day and time, and a zone behind it: an offset, `Z`,
/// or a name that `local_time` shows. A day alone is its first moment. Nothing for other text and for days that are
/// none.
std::optional<timestamp> read_local_time(std::string_view text);

} // namespace overwatch::cli
