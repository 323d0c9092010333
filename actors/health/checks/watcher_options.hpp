#pragma once

#include "actors/automation/node_loads.hpp"
#include "actors/health/checks/look_plan.hpp"
#include "actors/health/checks/looker.hpp"
#include "actors/health/checks/series_keeper.hpp"
#include "actors/health/checks/unconfirmed_failures.hpp"
#include "actors/interfaces/actors.hpp"

#include <functional>

namespace overwatch {

struct watcher_options {
  std::string node;
  bool edge = false;                            ///< on an edge node: every resource id begins with the name of the node
  std::shared_ptr<const probe_registry> probes; ///< null: nothing can be looked at
  probe_services services;                      ///< for them
  std::function<timestamp()> clock = now;
  std::function<node_load()> sample; ///< for health gates, in every report; must not block; may be empty
  look_plan_options looking;
  milliseconds gather{200};             ///< a change waits so long for others before it is reported
  milliseconds report_interval{10'000}; ///< a sign of life, with everything
  milliseconds ask_interval{2'000};     ///< between two questions for new orders
  milliseconds report_timeout{5'000};
  milliseconds retry{2'000};           ///< after a report that nobody took
  milliseconds prune_interval{60'000}; ///< of the history
  milliseconds history_delay{250};     ///< samples are batched for this long; kill -9 loses them until then
  size_t max_trials = 32;              ///< of monitors, at once
  /// Makes the thread of this number that looks; none: a detached actor.
  std::function<looker_actor(size_t number, const look_keeper& owner)> make_looker;
  std::shared_ptr<unconfirmed_failures> unconfirmed; ///< shared by all watchers of one node; may be null
};

watcher_actor spawn_watcher(caf::actor_system& system, watcher_options options, gateway_actor manager,
                            series_keeper_actor history);

} // namespace overwatch
