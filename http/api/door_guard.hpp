#pragma once

#include "http/api/service.hpp"

#include <string>

/// Access is checked when a request arrives (`door::admit`), and here for as long as the request lasts.
namespace overwatch::http {

/// How often a waiting request is checked while it has nothing to deliver.
inline constexpr milliseconds access_check_interval{500};

/// Calls the handler of an admitted request, unless the caller lost access while the body arrived. A response that
/// comes later is checked before each delivery and every `access_check_interval`. When the check fails, the response
/// ends through `response::interrupt`.
response run_route(service& s, const route& target, const request& x);

/// The server-sent event that ends a stream with an error.
std::string error_event(const problem& x);

} // namespace overwatch::http
