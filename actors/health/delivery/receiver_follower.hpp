#pragma once

#include "actors/health/delivery/receiver_view.hpp"
#include "actors/interfaces/actors.hpp"

#include <memory>

namespace overwatch {

/// Keeps a server's `receiver_view` as its own replica of the control partition has it.
using receiver_follower_actor = caf::typed_actor<
  // What the control partition applied.
  caf::reacts_to<applied_ptr>,
  // Internal: read again, because the replica does not publish an installed Raft snapshot.
  caf::reacts_to<caf::tick_atom>>;

inline constexpr milliseconds receiver_reread_interval{10'000};

receiver_follower_actor spawn_receiver_follower(caf::actor_system& system, std::shared_ptr<receiver_view> view,
                                                replica_actor replica);

} // namespace overwatch
