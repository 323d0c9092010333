#pragma once

#include "actors/execution/kept_outcomes.hpp"
#include "actors/execution/running_limit.hpp"
#include "actors/execution/worker.hpp"
#include "actors/interfaces/actors.hpp"

#include <functional>

namespace overwatch {

/// Makes the worker with this number, which runs one attempt at a time and answers each `work` with `attempts_done` to
/// `owner`. It must not block a thread of CAF's scheduler.
using worker_maker = std::function<worker_actor(caf::actor_system&, uint64_t number, pool_actor owner)>;

struct pool_options {
  std::string task_type;
  std::string node;
  std::string name;                    ///< among the pools of the type on this node; empty: the type
  std::vector<std::string> subsystems; ///< whose tasks it takes; none: of all
  handler_registry::entry handler;
  uint32_t slots = 1;
  bool follows_node_limit = false; ///< `slots` is a default, which the live `max_concurrent_tasks` replaces
  uint64_t output_limit = default_output_limit; ///< bytes that an attempt keeps
  milliseconds tick_interval{100};              ///< between two looks at what blocking handlers report
  milliseconds stop_grace{10'000};              ///< a handler that ignores a stop for this long loses its slot
  size_t inline_batch = 64;                     ///< attempts that a worker of a non-blocking handler takes at once
  size_t max_inline_workers = 4;
  std::shared_ptr<running_limit> places;   ///< of this node; null: only its own slots limit the pool
  snapshotter_actor snapshotter;           ///< of this node; may be null when no task has a scope of files
  std::shared_ptr<node_services> services; ///< for handlers; may be null
  bool gives_all = false;   ///< one worker gets all attempts, however few the slots, and ends them in any order
  worker_capacity capacity; ///< of an attached worker
  worker_maker make_worker; ///< empty: workers that call the handler; else its `blocking` should be true
  milliseconds offer_interval{2'000}; ///< an offer is repeated until the scheduler answers
  milliseconds resend_after{5'000};   ///< outcomes that are not settled by then are sent again
  milliseconds fence_after{
    4'000}; ///< attempts that must not run twice end when no scheduler lets them go on for so long
  milliseconds lease_interval{1'000}; ///< between two questions whether they may
  milliseconds settle_limit{5'000};   ///< for so long a drain waits until the outcomes are settled
  std::function<timestamp()> clock = now;
  std::shared_ptr<kept_outcomes_slot> kept{}; ///< gets the outcomes that a drain leaves unsettled; may be null
};

/// Before a drain: the attempts of these tasks outlive the node, so the pool neither stops them nor waits for them.
struct outliving_attempts {
  std::vector<task_id> ids;
};

using pool_interface = pool_actor::extend<
  // The configuration has changed: `pool_options::slots` and `follows_node_limit`.
  caf::reacts_to<caf::put_atom, uint32_t, bool>, caf::reacts_to<outliving_attempts>>;

pool_interface spawn_pool(caf::actor_system& system, pool_options options, journal_actor journal);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::outliving_attempts)
