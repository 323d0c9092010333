#pragma once

#include <chrono>
#include <string_view>

namespace overwatch {

/// The zone with this IANA name, or null. It lives as long as the process. Thread-safe.
///
/// The first call reads `tzdata.zi` in the directory of `TZDIR`, or else in `/usr/share/zoneinfo`. The standard
/// library's own copy ages with the program, so it is used only if that file is missing.
const std::chrono::time_zone* find_time_zone(std::string_view name);

} // namespace overwatch
