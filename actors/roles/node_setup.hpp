#pragma once

#include "actors/access/access_view.hpp"
#include "actors/automation/gate_manager_options.hpp"
#include "actors/automation/generator_options.hpp"
#include "actors/cluster/membership_options.hpp"
#include "actors/edge/agent_options.hpp"
#include "actors/edge/host_options.hpp"
#include "actors/events/event_hub_options.hpp"
#include "actors/execution/snapshotter_options.hpp"
#include "actors/execution/worker_sessions_options.hpp"
#include "actors/front/gateway_context.hpp"
#include "actors/front/router_options.hpp"
#include "actors/health/health_manager_options.hpp"
#include "actors/health/checks/slot_scaler.hpp"
#include "actors/health/checks/watcher_options.hpp"
#include "actors/health/delivery/receiver_view.hpp"
#include "actors/log/journal.hpp"
#include "actors/log/replica_options.hpp"
#include "actors/log/state_shipper.hpp"
#include "actors/scheduling/retention.hpp"
#include "actors/scheduling/scheduler_options.hpp"

namespace overwatch {

class supervisor;
struct node_setup;
using node_setup_ptr = std::shared_ptr<const node_setup>;

/// The actors that run once per cluster, where the control partition leads.
struct singleton_options {
  gate_manager_options gates;
  generator_options generator;
  health_manager_options health;
};

/// Everything that distinguishes a real node from a simulated one. The roles copy a component's options from here and
/// add only its partition, its seed and the handles of other actors. An empty optional leaves the component out.
/// Supervisors call the functions on scheduler threads, so these must not block.
struct node_setup {
  std::string node;
  store* db = nullptr; ///< outlives the root
  std::function<uint64_t()> seed = [] { return 1; };
  bool threads = true;                             ///< false: actors that block run on the scheduler, too
  std::function<void(const std::string&)> give_up; ///< gets the reason when components keep failing
  /// For tests: sees each actor that the node starts.
  std::function<void(std::string_view name, const caf::actor&)> on_start = [](auto, const auto&) {};
  /// For tests: returns the handle that the component `user` gets in place of `target`.
  std::function<caf::actor(std::string_view user, caf::actor target)> intercept = [](auto, auto x) { return x; };

  // The API front. Clients hold the handles of the first two, so they outlive the root.
  router_interface router; ///< may be null with one partition
  gateway_interface first_gateway;
  gateway_options gateway;
  std::set<std::string> commands; ///< the names of the node's commands
  event_hub_options events;
  std::shared_ptr<access_view> access;      ///< null: no access follower
  std::shared_ptr<receiver_view> receivers; ///< null: no receiver follower
  std::optional<edge_host_options> edge_host;
  /// Starts the notifier and the actors that use it, and returns them in that order. May be empty.
  std::function<std::vector<caf::actor>(supervisor&, const gateway_actor& front)> start_notifier;

  // The replica host.
  node_identity identity{1, 1, 1, true};        ///< at the start; replicas start once it is settled
  std::string address;                          ///< for other nodes, as host:port; empty: they cannot reach this one
  std::optional<membership_options> membership; ///< none: one partition, as in `replica` and `scheduler`
  connector_actor connector;                    ///< may be null without an address
  std::function<void(const membership_actor&)> announce; ///< publishes it for nodes that dial this one; may be empty
  journal_options journal;
  log_maker make_log;
  replica_options replica;
  scheduler_options scheduler;
  retention_options retention;
  state_shipper_options shipper;
  std::optional<singleton_options> singletons;

  // The executor.
  node_capacity capacity;
  bool limit_is_default = false; ///< nobody set `capacity.max_concurrent_tasks`
  std::vector<pool_options> pools;
  std::shared_ptr<kept_outcomes_slot> outcomes;  ///< of these pools; may be null
  std::map<std::string, slot_range> slot_ranges; ///< by task type, of the pools that may grow
  std::shared_ptr<file_snapshots> files;         ///< null: no snapshotter
  snapshotter_options snapshotter;
  std::optional<worker_sessions_options> sessions;
  std::optional<watcher_options> watcher;
  std::shared_ptr<series_store> series; ///< null: no metric history
  /// False while programs of earlier attempts are alive. New pools get no work until it is true.
  std::function<bool()> is_alone = [] { return true; };

  // An edge node runs only the executor, and its agent stands in for the other roles.
  std::optional<edge_agent_options> agent;
  std::function<node_setup_ptr()> renew; ///< the setup for a restart, which may have another node name; may be empty

  /// Spawns `router` and `first_gateway`. They report "not ready" until the root has started.
  void start_router(caf::actor_system& system, const router_options& routing);

  gateway_actor front() const {
    return router ? caf::actor_cast<gateway_actor>(router) : caf::actor_cast<gateway_actor>(first_gateway);
  }
};

/// A reloaded configuration. Running attempts continue, and the flags name the components that must restart.
struct new_setup {
  node_setup_ptr setup; ///< with the same pools in the same order
  bool watcher = false; ///< and with it the singletons
  bool notifier = false;
  bool singletons = false;
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::new_setup)
