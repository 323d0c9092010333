#pragma once

#include "actors/roles/node_setup.hpp"

namespace overwatch {

/// Starts the directory and the roles, passes on reloads, and orders the shutdown. Killing it kills them all.
using root_actor = caf::typed_actor<
  // Only a cluster's only server pauses; any other node replies with 0.
  caf::replies_to<pause_before_stop>::with<uint64_t>,
  // Drains the pools for this long and stops everything. Responds when the store is no longer in use.
  caf::replies_to<drain_request>::with<drain_reply>, caf::reacts_to<new_setup>,
  // A liveness check.
  caf::replies_to<caf::get_atom>::with<bool>>;

root_actor start_root(caf::actor_system& system, node_setup setup);

} // namespace overwatch
