#pragma once

#include <boost/json/value.hpp>
#include <string>

/// Times of day that come again, as gates, thresholds and silences have them.
namespace overwatch::cli {

/// Reads `mon-fri 08:00-18:00`, or only the times for every day, for the API. `flag` is where it was given.
boost::json::object window_value(const std::string& text, const char* flag);

/// What the API answers, for people: `mon,tue 22:00-06:00`.
std::string window_text(const boost::json::value& window);

/// All of the member `name`, with commas; empty when there is none.
std::string windows_text(const boost::json::value& value, std::string_view name);

} // namespace overwatch::cli
