#pragma once

#include "config/text/duration_text.hpp"
#include "messages/time.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http {

/// Appends RFC 3339 in UTC with microseconds: `2026-11-22T05:06:07.000000Z`.
void append_time(std::string& out, timestamp time);
std::string to_text(timestamp time);

/// Reads the dates and times of ISO 8601, as programs write them: with `T` or a blank, to the day, the hour, the minute
/// or any fraction of a second, with or without dashes and colons, with any form of offset (none: UTC) and the zone
/// that Java puts behind it. Or a duration from `now` on: `+5m`, `-1h`. Years 1970 to 9999.
std::optional<timestamp> parse_time(std::string_view text, timestamp now);

} // namespace overwatch::http
