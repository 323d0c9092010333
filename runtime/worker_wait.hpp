#pragma once

#include "actors/roles/root.hpp"

namespace overwatch {

/// The first step of a graceful shutdown. A cluster's only server starts no further attempt, and blocks the calling
/// thread until the attempts of its attached workers have ended: a worker that stops at the same time has no other node
/// to report to. Any other node returns at once.
///
/// The wait ends after `drain_timeout` or 8 s, whichever is less, or at a further SIGINT, which must be blocked.
void wait_for_workers(caf::actor_system& system, const root_actor& root, milliseconds drain_timeout);

} // namespace overwatch
