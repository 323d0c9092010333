#include "actors/automation/schedule_targets.hpp"

#include "actors/automation/cron.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "messages/declarations.hpp"

#include <algorithm>

namespace overwatch {

bool runs_on_each_node(const schedule_definition& x) {
  return x.task.spec && x.task.spec->further.get(on_each_node).value_or(false);
}

bool runs_after_boot(const schedule_definition& x, const std::string& node, timestamp now) {
  if (x.cron != reboot_cron || is_suspended(x) || (x.starts_at && now < *x.starts_at) ||
      (x.ends_at && *x.ends_at <= now))
    return false;
  const auto& placed_on = x.task.spec->placement.node;
  return placed_on.empty() || placed_on == node;
}

// A setting alone also puts a node on the scheduler's list, without capacity and labels.
bool node_census::is_complete() const {
  return std::ranges::all_of(servers, [this](const auto& name) {
    return std::any_of(resources.begin(), resources.end(), [&](const auto& x) { return x.node == name && x.cpus > 0; });
  });
}

bool schedule_targets::is_fired_on_edge(const schedule_definition& x) const {
  const auto* edge = x.task.spec ? nodes_.find_edge(x.task.spec->placement.node) : nullptr;
  return edge != nullptr && fires_on_edge(x, x.task.spec->placement.node, *edge->labels);
}

bool schedule_targets::targets_edge(const schedule_definition& x, const std::string& node) const {
  const auto* edge = nodes_.find_edge(node);
  return edge != nullptr && targets_node(x, node, *edge->labels);
}

bool schedule_targets::has_own_history(const schedule_definition& x, const std::string& node) const {
  if (!runs_on_each_node(x))
    return is_fired_on_edge(x) && x.task.spec->placement.node == node;
  return !node.empty() && (nodes_.find_edge(node) == nullptr || targets_edge(x, node));
}

// A run waits for its node and then starts, so a server with unknown labels gets only those that ask for none.
std::vector<schedule_target> schedule_targets::of(const schedule_definition& x, const node_census& census) const {
  std::vector<schedule_target> result;
  for (auto& [name, node] : nodes_.all(census.servers, census.resources)) {
    const auto& labels = node.labels ? *node.labels : node.labels.emplace();
    if (targets_node(x, name, labels))
      result.push_back({name, node.present && !node.draining, node.is_edge && fires_on_edge(x, name, labels)});
  }
  return result;
}

} // namespace overwatch
