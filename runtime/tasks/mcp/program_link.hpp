#pragma once

#include "config/settings/settings.hpp"
#include "runtime/tasks/mcp/link.hpp"

#include <memory>

namespace overwatch::mcp {

/// Starts a server that speaks on its standard input and output, a message a line, and ends it with this object. The
/// process must ignore SIGPIPE. Null when it cannot be started: then `problem` says why.
std::unique_ptr<link> start_program(const std::string& name, const mcp_server_settings& x, std::string& problem);

} // namespace overwatch::mcp
