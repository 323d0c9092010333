#pragma once

#include "http/json/json_reader.hpp"

#include <string>

/// The JSON notation of recurring time windows.
namespace overwatch::http {

/// Reads `"mon-fri"`, `"sat,sun"` or an array of such strings as bits, of which bit 0 is Monday.
bool read_weekdays(const input& in, int64_t& out);

/// Appends an array with the name of each day.
void append_weekdays(std::string& out, int64_t days);

/// Reads `"22:30"` as minutes after midnight.
bool read_time_of_day(const input& in, int64_t& out);
std::string time_of_day_text(int64_t minutes);

} // namespace overwatch::http
