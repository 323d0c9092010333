#pragma once

#include "config/fs/owned_fd.hpp"

#include <caf/expected.hpp>

#include <cstdint>
#include <string>

namespace overwatch::http {

/// A socket that takes connections.
struct listener {
  owned_fd socket;
  uint16_t port = 0; ///< the one that was found when any was asked for
};

/// Listens on a numeric address. `::` is IPv6 alone: IPv4 needs `0.0.0.0` beside it. Fails with `ec::conflict` when the
/// port is taken, and with `ec::invalid` when the address is none of ours or the port needs rights.
caf::expected<listener> listen_on(const std::string& address, uint16_t port);

} // namespace overwatch::http
