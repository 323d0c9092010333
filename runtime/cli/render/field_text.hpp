#pragma once

#include "messages/time.hpp"

#include <boost/json/value.hpp>

#include <optional>
#include <string>
#include <string_view>

/// Members of a node's JSON response, formatted for tables and lists of facts.
namespace overwatch::cli {

/// An array as `a, b` and an object as `role=web, zone=a`. Empty if the member is neither.
std::string joined_field(const boost::json::value& value, std::string_view name);

/// A number of seconds as `format_duration` writes it. Empty if the member is not a number.
std::string duration_field(const boost::json::value& value, std::string_view name);

/// A number of bytes as `format_bytes` writes it. A member that is not a number counts as 0.
std::string bytes_field(const boost::json::value& value, std::string_view name);

/// The duration from the time in the member to `end`, and at least 0. Empty if either time is missing.
std::string time_since_field(const boost::json::value& value, std::string_view name, std::optional<timestamp> end);

} // namespace overwatch::cli
