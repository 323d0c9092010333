#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/error_code.hpp"
#include "messages/time.hpp"

#include <caf/expected.hpp>

#include <string>

namespace overwatch {

struct tcp_connection {
  owned_fd socket;     ///< non-blocking
  std::string address; ///< the IP address that accepted
};

/// Tries each address of `host`. Blocks, and fails, like `probe_tcp`.
caf::expected<tcp_connection> connect_tcp(const std::string& host, uint16_t port, milliseconds limit);

/// An IP address of `host` at which something accepts connections on `port`, or an error that says why there is none.
/// Blocks: `limit` for each address, and as long as the system's resolver takes.
caf::expected<std::string> probe_tcp(const std::string& host, uint16_t port, milliseconds limit);

} // namespace overwatch
