#include "messages/vehicle_places.hpp"

#include "messages/vehicle.hpp"

#include <set>

namespace overwatch {

namespace {

void add_labelled_vehicles(std::map<std::string, vehicle_place>& vehicles, const vehicle_place& place,
                           const std::map<std::string, std::string>& labels) {
  for (const auto& [label, value] : labels) {
    if (!label.starts_with(vehicle_label_prefix) || value != vehicle_label_value)
      continue;
    auto& known = vehicles[label.substr(vehicle_label_prefix.size())];
    if (known.node.empty() || (place.present && !known.present))
      known = place;
  }
}

} // namespace

std::map<std::string, vehicle_place> find_vehicle_places(const resources_reply& nodes,
                                                         const std::vector<edge_record>& edges,
                                                         const std::vector<monitor_record>& monitors) {
  std::map<std::string, vehicle_place> vehicles;
  for (const auto& node : nodes.nodes)
    add_labelled_vehicles(vehicles, {node.node, node.present}, node.labels);
  std::set<std::string> edge_names;
  for (const auto& edge : edges) {
    add_labelled_vehicles(vehicles, {edge.node, edge.online}, edge.terms.labels);
    edge_names.insert(edge.node);
  }
  std::set<std::string> unlabelled;
  for (const auto& monitor : monitors)
    for (const auto& resource : monitor.resources)
      if (resource.resource_type == name_of(monitor_kind::vehicle))
        unlabelled.insert(resource.node);
  for (auto& [name, place] : vehicles) {
    place.on_edge = edge_names.contains(place.node);
    unlabelled.erase(place.node);
  }
  for (const auto& edge : edges)
    if (unlabelled.contains(edge.node))
      vehicles.try_emplace(edge.node, vehicle_place{edge.node, edge.online, true, true});
  return vehicles;
}

} // namespace overwatch
