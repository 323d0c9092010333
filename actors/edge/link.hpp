#pragma once

#include "actors/state/documents/edge_documents.hpp"
#include "messages/message_type.hpp"

#include <caf/actor.hpp>

#include <cstdint>
#include <string>

/// The seam to the network: what the actors of this module exchange with a port. A port owns connections. It encrypts
/// them, keeps them alive, and hangs up when a peer is silent. `runtime/edge/port.hpp` has the real one.
namespace overwatch {

/// To a port: accept connections, present this certificate, and pass their first frame to the sender.
struct edge_listen {
  edge_certificate certificate;
};

/// To a port: connect to a server that has this certificate, on behalf of the sender. Frames may be sent at once; they
/// leave after the certificate is verified. A failure is an `edge_hangup`.
struct edge_dial {
  uint64_t connection = 0; ///< chosen by the sender
  std::string address;     ///< host:port
  std::string fingerprint;
};

/// Both ways: one envelope. The frames of a connection arrive once and in order.
struct edge_frame {
  uint64_t connection = 0;
  std::string bytes;
};

/// To a port: the last frame is processed. The next one goes to the sender, and may be as large as `limit` bytes.
struct edge_ready {
  uint64_t connection = 0;
  size_t limit = 0;
};

/// Both ways: the connection is over. A port first sends the frames that it was given.
struct edge_hangup {
  uint64_t connection = 0;
  std::string reason;
  bool is_refusal = false; ///< the server does not have the expected certificate
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::edge_listen)
OVERWATCH_LOCAL_MESSAGE(overwatch::edge_dial)
OVERWATCH_LOCAL_MESSAGE(overwatch::edge_frame)
OVERWATCH_LOCAL_MESSAGE(overwatch::edge_ready)
OVERWATCH_LOCAL_MESSAGE(overwatch::edge_hangup)
