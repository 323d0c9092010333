#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "actors/state/documents/server_document.hpp"

#include <functional>

namespace overwatch {

struct rollout_manager_options {
  std::function<timestamp()> clock = now;
  uint64_t seed = 1;           ///< of the ids of rollouts and tasks
  server_document own;         ///< describes this server while it is the only one, and so may have stored no record
  membership_actor membership; ///< null on a node that can have no peers
  health_manager_actor health; ///< gets the number of failed nodes as a pushed metric
};

/// Starts the actor that owns the rollouts. It runs where the control partition is led, whose `scheduler` gets its
/// proposals and reports the nodes, and whose `replica` has its documents and tasks. It has no timer while no rollout
/// is running.
rollout_manager_actor spawn_rollout_manager(caf::actor_system& system, rollout_manager_options options,
                                            scheduler_actor scheduler, replica_actor replica);

} // namespace overwatch
