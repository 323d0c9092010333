#pragma once

#include "config/settings/settings.hpp"
#include "runtime/tasks/mcp/link.hpp"

#include <memory>

namespace overwatch::mcp {

/// Speaks to a server over HTTP: each question is a request of its own, answered by JSON or a stream of events. Follows
/// no redirects. Reads the token when it is made. Null when that cannot be read: then `problem` says why.
std::unique_ptr<link> open_web(const mcp_server_settings& x, std::string& problem);

} // namespace overwatch::mcp
