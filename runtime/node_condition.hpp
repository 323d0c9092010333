#pragma once

#include "messages/actors.hpp"
#include "runtime/platform/init_system/supervised_node.hpp"

#include <caf/fwd.hpp>

#include <string>

namespace overwatch {

/// How a node that listens is, for its init system: asks `front`, which answers for it. Both must outlive what is
/// returned. `address` is where it serves.
node_looks look_at_node(caf::actor_system& system, const gateway_actor& front, const std::string& address);

/// Whether a node that listens is ready as far as its own machine can make it so.
///
/// @param passed  since it listens
node_looks::readiness judge_readiness(const node_status& status, const cluster_status& cluster, milliseconds passed,
                                      const std::string& address);

} // namespace overwatch
