#pragma once

#include "http/api/router.hpp"

#include <vector>

namespace overwatch::http {

/// Tasks, gates and approvals for agents: the Model Context Protocol over HTTP ("streamable HTTP"), without sessions.
/// Tools are those of `mcp_tools.hpp`, with the rights of who calls.
std::vector<route> mcp_routes();

} // namespace overwatch::http
