#pragma once

#include "config/settings/settings.hpp"
#include "messages/actors.hpp"

#include <caf/fwd.hpp>

namespace overwatch {

/// Runs the `@reboot` schedules once if the machine has booted since this node last started. A node's first start runs
/// none, and neither does a restart of the node alone. Schedules that are paused or placed on another node are left
/// out. The boot id is kept in `node.boot` in the data directory. Returns at once; an actor waits for a leader.
void run_reboot_schedules(caf::actor_system& system, const gateway_actor& front, const settings& config);

/// For an edge node, which starts its runs itself: true if the machine has booted since this node last started.
bool record_new_boot(const settings& config);

} // namespace overwatch
