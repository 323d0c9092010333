#pragma once

#include "http/api/router.hpp"

#include <string_view>
#include <vector>

namespace overwatch::http {

/// Every route that the OpenAPI document describes: the native API, the compatibility APIs and MCP.
const std::vector<route>& all_routes();

/// The OpenAPI document, derived from the routes and `http/openapi` on first use, and the route that serves it.
std::string_view openapi_document();
std::vector<route> openapi_routes();

} // namespace overwatch::http
