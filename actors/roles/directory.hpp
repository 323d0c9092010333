#pragma once

#include "actors/front/gateway_context.hpp"
#include "actors/health/checks/series_keeper.hpp"

namespace overwatch {

// What each role publishes. A handle is null while its actor does not run.

struct front_entry {
  event_hub_actor events;
  metrics_actor metrics;
  std::vector<gateway_interface> gateways; ///< by partition
};

/// Its journal changes when the role restarts.
struct host_entry : host_links {
  std::vector<scheduler_actor> schedulers; ///< by partition, like the next
  std::vector<task_reader_actor> readers;
};

struct executor_entry : executor_links {
  journal_actor journal; ///< that the pools use
  series_keeper_actor history;
};

struct role_entries {
  front_entry front;
  host_entry host;
  executor_entry executor;
  uint32_t restarts = 0; ///< of components, in all roles
};

using directory_listener =
  caf::typed_actor<caf::reacts_to<role_entries>, caf::reacts_to<leader_report>, caf::reacts_to<leader_in_sight>>;

/// The partition directory. It reports to every role which actors the roles run, which node leads each partition in
/// which term, and which scheduler that is. Requests and tasks never pass through it.
using directory_actor =
  caf::typed_actor<caf::reacts_to<front_entry>, caf::reacts_to<host_entry>, caf::reacts_to<executor_entry>,
                   // A component has failed. The next entry of its role reports that, too.
                   caf::reacts_to<caf::add_atom>,
                   // From the replica host.
                   caf::reacts_to<leader_report>, caf::reacts_to<peer_report>,
                   // A `directory_listener`, before the first leader report.
                   caf::reacts_to<caf::subscribe_atom, caf::strong_actor_ptr>>;

directory_actor start_directory(caf::actor_system& system);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::front_entry)
OVERWATCH_LOCAL_MESSAGE(overwatch::host_entry)
OVERWATCH_LOCAL_MESSAGE(overwatch::executor_entry)
OVERWATCH_LOCAL_MESSAGE(overwatch::role_entries)
