#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/cluster.hpp"
#include "messages/in_flight_budget.hpp"

#include <functional>

namespace overwatch {

struct router_options {
  std::string node;
  milliseconds request_timeout{30'000}; ///< of a request, with all tries, beside what it waits for on purpose
  milliseconds leader_patience{5'000};  ///< a partition may be without a leader for so long; then requests fail soon:
  milliseconds least_patience{1'000};   ///< after this time
  milliseconds first_retry{10};     ///< after news of who leads: that node may need a moment until it takes requests
  milliseconds retry_interval{100}; ///< the longest; each wait is twice as long as the one before
  size_t max_requests = 10'000;     ///< on their way to other nodes, or waiting for a leader
  write_load max_in_flight = default_in_flight_limit; ///< bounds the batches among them
  uint64_t seed = 1;                                  ///< of the task ids
  std::function<timestamp()> clock = now;
  /// Gets the sender of each valid request that is not a read, before the request is passed on. It may be empty, and
  /// must not block.
  std::function<void(const caf::strong_actor_ptr&)> on_change{};
};

using router_interface = partition_gateway_actor::extend<
  // The gateways of this node, one per partition: they answer for what this node leads.
  caf::reacts_to<caf::join_atom, partition_id, caf::strong_actor_ptr>,
  // The worker sessions of this node, which get syncs directly while the journal reports enough disk space.
  caf::reacts_to<caf::connect_atom, caf::strong_actor_ptr>, caf::reacts_to<disk_report>,
  // Changes of leaders and of the connections to other nodes.
  caf::reacts_to<leader_report>, caf::reacts_to<peer_report>,
  // Internal: what waits tries again.
  caf::reacts_to<caf::tick_atom>>;

router_interface spawn_router(caf::actor_system& system, router_options options);

} // namespace overwatch
