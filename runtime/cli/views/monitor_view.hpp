#pragma once

#include "runtime/cli/render/console.hpp"

#include <boost/json/value.hpp>
#include <string>

/// How monitors, their resources and readings look.
namespace overwatch::cli {

colour colour_of_health(std::string_view status);

/// `latency_ms 1500 ms`, or why there is no value.
std::string reading_text(const boost::json::value& reading);

/// Of a resource that is not healthy: what is wrong; else empty.
std::string trouble_of(const boost::json::value& resource);

/// All readings of some resources.
void print_resources(const console& console, const boost::json::array& resources);

void print_monitor(const console& console, const boost::json::value& monitor, const std::string& node_url);

/// "99.95% 99.99% 100%": over a day, a month and a year. Empty if the monitor has no `uptime`.
std::string uptime_text(const boost::json::value& monitor);

} // namespace overwatch::cli
