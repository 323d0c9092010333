#pragma once

#include "messages/actors.hpp"

#include <caf/fwd.hpp>

namespace overwatch {

/// Ends the pauses of all receivers after a reload, which may have repaired one. Returns at once. The request is sent a
/// second later, and repeated for up to a minute, because the reload may restart the health manager.
void retry_deliveries_after_reload(caf::actor_system& system, const gateway_actor& front);

} // namespace overwatch
