#pragma once

#include "actors/automation/node_records.hpp"
#include "messages/control.hpp"
#include "messages/schedule.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// True if each slot of the schedule runs once on every node that it targets.
bool runs_on_each_node(const schedule_definition& x);

/// Whether a boot of this node starts a run: the schedule is `@reboot`, active at `now`, and not placed on another
/// node.
bool runs_after_boot(const schedule_definition& x, const std::string& node, timestamp now);

/// What the leader of the control partition knows about the nodes.
struct node_census {
  std::vector<std::string> servers;      ///< the members of the cluster
  std::vector<node_resources> resources; ///< of the servers and edge nodes that its scheduler has seen

  /// False while the labels of a server are unknown.
  bool is_complete() const;
};

struct schedule_target {
  std::string node;
  bool available = false;    ///< connected and not draining
  bool fires_itself = false; ///< an edge node that starts the slots without the cluster
};

/// Follows the records of the nodes, and finds the nodes that a schedule targets.
class schedule_targets {
public:
  /// A document of the kind `edge`; a null value: it was removed.
  void set(const std::string& name, const std::string* value) { nodes_.set(name, value); }

  /// True if the schedule names one edge node, which starts its slots.
  bool is_fired_on_edge(const schedule_definition& x) const;

  bool targets_edge(const schedule_definition& x, const std::string& node) const;

  /// True if the schedule's runs on this node have a history of their own: it runs on each node, or this edge node
  /// fires it.
  bool has_own_history(const schedule_definition& x, const std::string& node) const;

  /// Servers and edge nodes, also offline ones, by name.
  std::vector<schedule_target> of(const schedule_definition& x, const node_census& census) const;

private:
  node_records nodes_;
};

} // namespace overwatch
