#pragma once

#include "http/api/route.hpp"

#include <boost/json.hpp>

#include <string_view>
#include <vector>

/// The parts of the OpenAPI document that are derived from C++ tables.
namespace overwatch::http {

/// The member `paths`.
boost::json::object paths_of(const std::vector<route>& routes);

/// Completes the schemas that have `x-reads`, `x-writes` or `x-extends`; see README.md.
boost::json::object completed_schemas(const boost::json::object& written);

boost::json::object schema_reference(std::string_view name);

} // namespace overwatch::http
