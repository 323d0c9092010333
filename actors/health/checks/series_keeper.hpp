#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/seams/series_store.hpp"
#include "messages/message_type.hpp"

#include <caf/replies_to.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <memory>

namespace overwatch {

struct series_batch {
  std::vector<series_sample> samples; ///< may be empty
  std::optional<timestamp> prune;     ///< drop what is old as seen from then
};

/// The batch has been written, or not: `problem`.
struct series_written {
  std::string problem;
};

struct series_keeper_options {
  partition_gateway_actor router;      ///< none: nothing is replicated
  milliseconds pass_interval{10'000};  ///< between two passes over all metrics
  milliseconds step_interval{100};     ///< between two steps of a pass; limits the share of the Raft log
  milliseconds commit_timeout{10'000}; ///< of one step's changes
  std::function<timestamp()> clock = now;
};

/// Owns the metric history of a node and replicates it, with one request in flight at most. Runs on a thread of its
/// own, because its store may block. A writer waits for the response before it sends more, so that nothing grows while
/// a disk hangs.
using series_keeper_actor = caf::typed_actor<caf::replies_to<series_batch>::with<series_written>,
                                             caf::replies_to<series_request>::with<series_reply>,
                                             caf::replies_to<series_parts_request>::with<series_parts_reply>,
                                             // Of the control partition.
                                             caf::reacts_to<leader_report>,
                                             // Internal: the next step.
                                             caf::reacts_to<caf::tick_atom>>;

struct series_keeper_state {
  static inline const char* name = "series_keeper";

  std::shared_ptr<series_store> store;
  series_keeper_options options;
  series_role role = series_role::offline;
  bool failed = false; ///< a request of this pass failed: the rest waits for the next pass
  std::map<std::string, std::chrono::steady_clock::time_point> edges; ///< that sent samples lately, and when
};

series_keeper_actor::behavior_type series_keeper(series_keeper_actor::stateful_pointer<series_keeper_state> self,
                                                 std::shared_ptr<series_store> store, series_keeper_options options);

series_keeper_actor spawn_series_keeper(caf::actor_system& system, bool own_thread, std::shared_ptr<series_store> store,
                                        series_keeper_options options);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::series_batch)
OVERWATCH_LOCAL_MESSAGE(overwatch::series_written)
