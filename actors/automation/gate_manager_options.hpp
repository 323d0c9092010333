#pragma once

#include "actors/automation/node_loads.hpp"
#include "actors/interfaces/actors.hpp"

#include <functional>

namespace overwatch {

struct gate_manager_options {
  std::function<timestamp()> clock = now;

  /// Values of the host by the names in `health_metric_names`; what cannot be read is left out. Must not block: it is
  /// called at most once per `interval`, and only while there is a gate that looks at one of them.
  std::function<std::map<std::string, double>()> sample;

  /// The same of the other nodes; none while they are not known yet. Empty: there are no other nodes.
  std::function<std::optional<node_loads>()> other_nodes;
  std::string node; ///< where it runs

  /// The newest value of a resource's metric, `TYPE/ID/METRIC`; may be empty.
  std::function<std::optional<double>(const std::string&)> metric;
  /// When that value was measured; may be empty.
  std::function<std::optional<timestamp>(const std::string&)> measured_at;

  milliseconds interval{1000};          ///< between two looks at gates of kind health
  milliseconds request_timeout{30'000}; ///< of a change
  /// who asked is answered once all partitions have his change; none: there is one
  mirror_actor mirror;
};

gate_manager_actor spawn_gate_manager(caf::actor_system& system, gate_manager_options options,
                                      scheduler_actor scheduler, std::vector<replica_actor> replicas);

} // namespace overwatch
