#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/scheduling/proposals.hpp"
#include "actors/scheduling/remote_parents.hpp"
#include "actors/scheduling/waiting_tasks.hpp"

#include <functional>

namespace overwatch {

struct scheduler_options {
  std::string node; ///< where it runs; empty: every pool is on its node
  partition_id partition = 0;
  waiting_tasks::options waiting;
  proposals::options entries;        ///< of the log
  uint32_t max_lost = 3;             ///< attempts lost in a row before a task is `poison`
  milliseconds adopt_timeout{5'000}; ///< attempts whose pool does not come (back) with them by then are lost
  milliseconds lease{
    4'000}; ///< for so long after they ask pools go on with what must not run twice; less than `adopt_timeout`
  milliseconds watch_interval{1'000}; ///< between two looks at pools of other nodes, and at what waits for nodes
  milliseconds demand_again{2'000};   ///< slots that tasks wait for are asked for again when their keeper says nothing
  std::chrono::seconds restore_limit{
    600}; ///< for so long files are restored once their node is back; then that has failed
  std::chrono::seconds reserve_after{
    30};                           ///< a task that asks for resources and waits this long has the next that get free
  remote_parents::options parents; ///< watched in other partitions
  partition_gateway_actor router;  ///< of this node; none while there is one partition
  uint64_t seed = 1;               ///< of the jitter
  std::function<timestamp()> clock = now;
  uint32_t (*needed_format)(const command&) = overwatch::needed_format; ///< a test can simulate the next format
};

/// The node is about to stop. From the first of these on, the scheduler starts nothing, but serves as before. The reply
/// is the number of attempts that start or run on workers outside the node's process.
struct pause_before_stop {};

using scheduler_interface =
  scheduler_actor::extend<caf::reacts_to<caf::redirect_atom, caf::strong_actor_ptr>,
                          // After a `leave_atom`: accept writes again until the next one, but still start nothing.
                          caf::reacts_to<caf::open_atom>, caf::replies_to<pause_before_stop>::with<uint64_t>>;

scheduler_interface spawn_scheduler(caf::actor_system& system, scheduler_options options, event_hub_actor events);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::pause_before_stop)
