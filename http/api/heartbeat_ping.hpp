#pragma once

#include "http/api/service.hpp"

/// Ping URLs: a program reports to its heartbeat monitor without an access key. The token in the path permits nothing
/// else.
namespace overwatch::http {

/// Handles `/ping/{name}/{token}` and `/ping/{name}/{token}/{signal}`.
response ping_heartbeat(service& s, const request& x);

/// The path of the monitor's ping URL. Empty if it has none, or if `who` may not push values.
std::string ping_path_for(const monitor_record& x, const caller& who);

} // namespace overwatch::http
