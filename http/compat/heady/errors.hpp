#pragma once

#include "http/transport/response.hpp"

#include <string_view>

namespace overwatch::http::heady {

/// Says an error of a path of Heady's in Heady's words, unless it does so already: `{"error": "..."}`, or
/// `{"error": {message, statusCode, retryAfter?}}` when it is not about what was asked for. `is_route`: there is such a
/// route.
void translate_error(std::string_view method, std::string_view path, bool is_route, response& x);

} // namespace overwatch::http::heady
