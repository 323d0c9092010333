#pragma once

#include <caf/fwd.hpp>

#include <functional>

namespace overwatch {

/// Returns whether the certificate, its key and the CA can be loaded, and leaves the thread's queue of OpenSSL errors
/// empty. It is called from several threads.
using tls_files_check = std::function<bool()>;

/// Loads CAF's OpenSSL module with a transport whose handshakes wait for their socket. CAF's own transport calls
/// OpenSSL in a busy loop until the peer responds. Call it after `load_network`, which gives handshakes their deadline.
///
/// CAF loads the files for each connection. If that fails, only this connection is refused. CAF leaks an OpenSSL
/// context each time, so a program that runs for long should pass `can_load`, which is asked first.
///
/// The client library does not require OpenSSL's headers. If it is built without them, it keeps CAF's transport.
void load_tls_network(caf::actor_system_config& config, const tls_files_check& can_load = {});

} // namespace overwatch
