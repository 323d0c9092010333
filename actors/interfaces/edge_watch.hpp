#pragma once

#include "messages/alert.hpp"
#include "messages/edge.hpp"
#include "messages/monitor.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// A step of a repair that an edge node started itself, for the timeline of the cluster's alert.
struct edge_repair_step {
  std::string resource_type;
  std::string resource_id;
  std::string metric;
  task_id alert;                        ///< the node's own id for the alert, which is the origin of the task
  alert_step step = alert_step::repair; ///< `repair`, `repaired`, `not_repaired` or `gave_up`
  task_id task;
  std::string text;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_repair_step& x) {
  return f(x.resource_type, x.resource_id, x.metric, x.alert, x.step, x.task, x.text);
}

/// Changes of an edge node's resources at one moment, from its outbox.
struct edge_status_change {
  uint64_t sequence = 0; ///< grows with each; the health manager applies a number once
  timestamp time;
  watch_report report;
  std::vector<edge_repair_step> repairs{}; ///< applied after `report`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_status_change& x) {
  return f(x.sequence, x.time, x.report, x.repairs);
}

/// From the session of an edge node to the health manager, at least every 30 s. Answered with the node's orders, after
/// the effects of `changes` are committed.
struct edge_watch_request {
  std::string node;                          ///< from its credential
  uint64_t orders = 0;                       ///< the version that the node has; 0: none
  std::vector<edge_status_change> changes{}; ///< oldest first
  std::optional<watch_report> current{};     ///< only sent when no change waits in the outbox
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_watch_request& x) {
  return in_envelope(f, {}, x.node, x.orders, x.changes, x.current);
}

} // namespace overwatch
