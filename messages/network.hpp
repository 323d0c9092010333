#pragma once

#include <cstdint> // before the next one, which lacks it
#include <caf/atom.hpp>
#include <caf/fwd.hpp>

#include <utility>

namespace overwatch {

/// Loads CAF's network module, for nodes and for programs that attach, with four things that it lacks:
/// - Each actor system gets a random id. CAF makes it of the machine and the process id, which two systems can share
///   (in one program, or as process 1 of two containers): they would get each other's answers.
/// - A peer is alive while its bytes arrive. CAF counts only complete messages, so it would close the connection during
///   one that takes longer than the timeout.
/// - A program that loads CAF's own module instead needs no heartbeats: its TCP acknowledgements count.
/// - A connection that has not completed its handshakes after 5 s is closed.
void load_network(caf::actor_system_config& config);

/// Whether a request to connect failed because the peer did not respond, which reveals nothing about certificates.
bool is_handshake_timeout(const caf::error& error);

/// Whether a part of a large message has just come from there, and the rest is on its way: what was sent behind it
/// waits. Thread-safe; false without the module.
bool is_receiving(caf::actor_system& system, const caf::node_id& from);

/// The receiver and the request that look up `name` in the registry of a connected node. The response is a
/// `caf::strong_actor_ptr`, null if there is no such actor. CAF's own `remote_lookup` blocks for up to five minutes.
std::pair<caf::actor, caf::message> registry_request(caf::actor_system& system, const caf::node_id& node,
                                                     caf::atom_value name);

} // namespace overwatch
