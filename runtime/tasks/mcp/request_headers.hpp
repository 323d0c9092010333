#pragma once

#include "runtime/tasks/mcp/link.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Headers of a request over HTTP that say what its message says, for those who pass it on without reading it. Since
/// version 2026-07-28 of the protocol.
namespace overwatch::mcp {

/// Arguments of a tool that are among them: by the header's name, the members that lead to each.
using mirrored_arguments = std::map<std::string, std::vector<std::string>>;

/// Those that the schema of the tool's arguments asks for. Nothing when it asks for what cannot be: then the protocol
/// wants that the tool is not used.
std::optional<mirrored_arguments> mirrored_in(const json::value& schema);

/// Whole lines.
std::vector<std::string> request_headers(std::string_view method, const json::object& parameters,
                                         const mirrored_arguments& mirrored);

} // namespace overwatch::mcp
