#pragma once

#include <caf/fwd.hpp>

namespace overwatch {

/// Loads CAF's OpenSSL module with a transport whose handshakes wait for their socket. CAF's own transport calls
/// OpenSSL in a busy loop until the peer responds. Call it after `load_network`, which gives handshakes their deadline.
///
/// The client library does not require OpenSSL's headers. If it is built without them, it keeps CAF's transport.
void load_tls_network(caf::actor_system_config& config);

} // namespace overwatch
