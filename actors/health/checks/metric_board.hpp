#pragma once

#include "actors/automation/node_loads.hpp"
#include "messages/monitor.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace overwatch {

/// The newest values of all resources, for whoever judges by them on another thread of this node. The health manager
/// fills it. Any thread.
class metric_board {
public:
  /// All that is known of the resource: what it had beside that is gone.
  void set(const resource_state& x);
  void remove(const std::string& type, const std::string& id);

  /// `name` is `TYPE/ID/METRIC`, as gates and rules name the metric of a resource: `filesystem//var/used_percent`. The
  /// id may have slashes in it; a type or metric with one cannot be named.
  std::optional<double> find(std::string_view name) const;
  std::optional<timestamp> measured_at(std::string_view name) const;

  /// Monitors, or resources without one (`TYPE/ID`), with an open alert.
  void set_open_alerts(std::set<std::string> names);
  std::set<std::string> open_alerts() const;

  /// Sets the other reachable nodes, and forgets the load of all others.
  void set_nodes(const std::set<std::string>& names);
  void set_load(const std::string& node, node_load values);

  /// None before the first `set_nodes`.
  std::optional<node_loads> loads() const;

private:
  struct measurement {
    double value = 0;
    timestamp time;
  };
  using measurements = std::map<std::string, measurement, std::less<>>; // by metric

  std::optional<measurement> measurement_of(std::string_view name) const;

  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, measurements> values_; // by type and id
  std::set<std::string> open_alerts_;
  node_loads loads_;
  bool knows_nodes_ = false;
};

} // namespace overwatch
