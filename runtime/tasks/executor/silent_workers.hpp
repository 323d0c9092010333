#pragma once

#include "messages/actors.hpp"

#include <caf/fwd.hpp>

namespace overwatch {

struct silent_workers_options {
  milliseconds grace{100'000};   ///< before the first look: workers that could not reach this node are heard first
  milliseconds interval{15'000}; ///< between two looks
  uint32_t max_lost = 3;         ///< workers lost in a row with which a problem fails
};

/// Gives the problems of workers whose heartbeats stopped to others, also when this node was away meanwhile. Goes on
/// until `front` is gone.
void watch_silent_workers(caf::actor_system& system, const gateway_actor& front, const silent_workers_options& options);

} // namespace overwatch
