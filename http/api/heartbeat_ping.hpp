#pragma once

#include "http/api/service.hpp"

/// Ping URLs: a program reports to its heartbeat monitor without an access key. The token in the path permits nothing
/// else.
namespace overwatch::http {

/// Handles `/ping/{token}` and the earlier `/ping/{name}/{token}`, each with an optional `/{signal}`.
response ping_heartbeat(service& s, const request& x);

/// The next due time, the unfinished runs and the recent pings, as a JSON object. Empty unless the monitor has exactly
/// one heartbeat and the leader reports them.
std::string heartbeat_json(service& s, const monitor_record& x);

/// A ping counts whatever its body and parameters are, and only the end of the body is used.
inline bool is_ping_route(const route& x) { return x.handle == ping_heartbeat; }

/// The path of the monitor's ping URL. Empty if it has none, or if `who` may not push values.
std::string ping_path_for(const monitor_record& x, const caller& who);

} // namespace overwatch::http
