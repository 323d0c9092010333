#pragma once

#include <string>

namespace overwatch::cli {

/// What the service of this machine reads.
inline constexpr const char* service_configuration = "/etc/overwatch/overwatch.conf";

/// Where the node listens that is told by this file, and by the same variables. Empty: neither a readable file nor
/// a variable gives an address, or the port is left open.
std::string service_url(const std::string& configuration = service_configuration);

} // namespace overwatch::cli
