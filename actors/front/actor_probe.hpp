#pragma once

#include "messages/actors.hpp"

#include <string>

namespace overwatch {

using actor_probe = caf::typed_actor<caf::replies_to<actors_request>::with<actors_reply>>;

/// Spawns an actor for one request. It probes the listed actors of this node, and responds within `actor_probe_limit`.
/// An actor that does not answer gets one probe per minute, however many requests there are.
actor_probe spawn_actor_probe(caf::actor_system& system, std::string node);

} // namespace overwatch
