#pragma once

#include "actors/edge/link.hpp"
#include "actors/edge/login.hpp"
#include "config/fs/owned_fd.hpp"

#include <caf/fwd.hpp>

namespace overwatch {

/// The port of `actors/edge/link.hpp`: a broker of CAF's middleman, which `system` must have loaded. `listener` is a
/// listening socket on a server, and empty on an edge node.
///
/// On the wire a frame is its length, as 4 bytes in network order, and its bytes, inside TLS. An empty frame is a
/// keepalive. The port does not speak BASP, so a peer can neither address, spawn nor look up an actor.
caf::actor start_edge_port(caf::actor_system& system, owned_fd listener = {});

edge_crypto make_edge_crypto();

} // namespace overwatch
