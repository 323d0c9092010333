#pragma once

#include "actors/edge/protocol.hpp"
#include "actors/state/documents/edge_documents.hpp"

/// Notices that several machines use one credential, as after a disk image was copied. They displace each other at each
/// login, and a process that was displaced returns, which the predecessor of a restarted node never does. Without I/O.
namespace overwatch {

enum class rival_verdict : uint8_t {
  admit,
  record, ///< store the changed document, and decide again
  refuse, ///< another machine is connected with this credential
};

/// For a login with a valid credential, before the document records it. Updates what the document knows of rivals.
rival_verdict check_rivals(edge_node_document& node, const edge_hello& hello, timestamp now);

/// Notes that a second machine with this node's name is refused. False: that was noted a moment ago; nothing changed.
bool note_refused_rival(edge_record& x, timestamp now);

} // namespace overwatch
