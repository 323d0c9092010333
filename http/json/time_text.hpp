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

/// Reads what `parse_utc_time` does, or a duration from `now` on: `+5m`, `-1h`.
std::optional<timestamp> parse_time(std::string_view text, timestamp now);

} // namespace overwatch::http
