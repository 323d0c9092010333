#pragma once

#include "messages/control.hpp"
#include "messages/edge.hpp"
#include "messages/monitor.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// Where a vehicle's adapter is.
struct vehicle_place {
  std::string node;
  bool present = false;       ///< the node is up
  bool named_by_node = false; ///< the name is that of an edge node, and stands for its only vehicle
  bool on_edge = false;
};

/// The vehicles by name: those for which a node has a label, and one for each other edge node that monitors a vehicle.
/// Of several nodes with one label, one that is up is preferred. Thread-safe.
std::map<std::string, vehicle_place> find_vehicle_places(const resources_reply& nodes,
                                                         const std::vector<edge_record>& edges,
                                                         const std::vector<monitor_record>& monitors);

} // namespace overwatch
