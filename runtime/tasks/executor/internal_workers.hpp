#pragma once

#include "config/settings/settings.hpp"
#include "messages/actors.hpp"

#include <caf/fwd.hpp>

namespace overwatch {

/// Takes the slots of the pool that solves problems from a node's settings: they come when the internal workers start.
void begin_without_internal_workers(settings& config);

/// Starts them, as many as `executor.workers` says, or stops them when they begin with no node any more; unless these
/// settings are as they were when the node started last: then it stays as clients have scaled or stopped them since.
/// Returns at once; goes on until the cluster answers.
void start_internal_workers(caf::actor_system& system, const gateway_actor& front, const settings& config);

} // namespace overwatch
