#include "actors/health/checks/edge_rules.hpp"

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/alert_text.hpp"
#include "actors/state/documents/edge_documents.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

namespace overwatch {

namespace {

bool is_valid_status(health_status x) { return x <= health_status::no_data; }

bool is_valid_reading(const metric_reading& x) {
  const std::array numbers{x.value, x.limits.warning, x.limits.critical, x.limits.clear};
  return is_edge_metric(x.metric) && is_valid_status(x.status) &&
         (x.limits.side == comparison::above || x.limits.side == comparison::below) &&
         std::ranges::all_of(numbers, [](const auto& one) { return std::isfinite(one.value_or(0)); });
}

} // namespace

// A node may be named like a URL scheme. The id `dns:example.org` is not one of the node `dns`.
bool belongs_to_edge(const std::string& node, const std::string& resource_type, const std::string& resource_id) {
  if (resource_id.size() > max_edge_id_bytes || !resource_id.starts_with(node) ||
      std::ranges::find(monitor_kind_names, resource_type) == monitor_kind_names.end())
    return false;
  auto rest = std::string_view{resource_id}.substr(node.size());
  if (resource_type == name_of(monitor_kind::system) && (rest.empty() || rest.starts_with(" (")))
    return true;
  if (resource_type == name_of(monitor_kind::service)) {
    constexpr std::array schemes{":http://", ":https://", ":tcp://", ":tls://", ":dns:", ":ping:", ":unix:"};
    return std::ranges::any_of(schemes, [rest](const char* x) { return rest.starts_with(x); });
  }
  return rest.starts_with(":") && !rest.starts_with("://");
}

bool is_edge_metric(const std::string& name) {
  return !name.empty() && name.size() <= max_edge_metric_bytes && name != report_age_metric;
}

bool make_edge_resource(resource_state& x, const std::string& node) {
  if (!belongs_to_edge(node, x.resource_type, x.resource_id) || !is_valid_status(x.status))
    return false;
  x.node = node;
  x.problem = cut(std::move(x.problem), max_edge_text_bytes);
  std::set<std::string> names;
  for (auto& reading : std::exchange(x.readings, {})) {
    if (names.size() >= max_metrics_of_resource || !is_valid_reading(reading) || !names.insert(reading.metric).second)
      continue;
    reading.unit = cut(std::move(reading.unit), max_edge_unit_bytes);
    reading.note = cut(std::move(reading.note), max_edge_text_bytes);
    x.readings.push_back(std::move(reading));
  }
  return true;
}

bool repairs_on_edge(const monitor_definition& x, const std::string& node) {
  const auto& task = x.repair.task.spec;
  return task && !needs_cluster(*task) && task->placement.labels.empty() &&
         (task->placement.node.empty() || task->placement.node == node);
}

} // namespace overwatch
