#pragma once

#include <chrono>
#include <optional>
#include <string_view>

/// The one parser of dates and times.
namespace overwatch {

/// A time as it was written.
struct iso_time_parts {
  std::chrono::local_time<std::chrono::microseconds> wall_clock;
  std::optional<std::chrono::seconds> offset; ///< east of UTC

  /// A time without an offset is taken as UTC.
  std::chrono::sys_time<std::chrono::microseconds> utc() const;
};

/// Reads the dates and times of ISO 8601, as programs write them: with `T` or a space, to the day, the hour, the minute
/// or any fraction of a second, with or without dashes and colons, with any form of offset, and with the zone that Java
/// appends to the offset. Years 1970 to 9999.
std::optional<iso_time_parts> parse_iso_time(std::string_view text);

/// `parse_iso_time`, in UTC unless the text has an offset.
std::optional<std::chrono::sys_time<std::chrono::microseconds>> parse_utc_time(std::string_view text);

} // namespace overwatch
