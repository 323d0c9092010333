#pragma once

#include "http/api/router.hpp"

#include <string_view>
#include <vector>

namespace overwatch::http {

/// Every route that the OpenAPI document describes: the native API, the compatibility APIs and MCP.
const std::vector<route>& all_routes();

/// The OpenAPI document, merged from `http/openapi`, and the route that serves it.
std::string_view openapi_document();
std::vector<route> openapi_routes();

} // namespace overwatch::http
