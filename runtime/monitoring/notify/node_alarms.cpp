#include "runtime/monitoring/notify/node_alarms.hpp"

#include "messages/snapshot_progress.hpp"

namespace overwatch {

void node_alarms::judge(const std::string& metric, bool is_bad, const std::string& message, timestamp since,
                        timestamp now, std::vector<alert_record>& out) {
  auto found = open_.find(metric);
  if (!is_bad) {
    if (found == open_.end())
      return;
    auto over = std::move(found->second);
    open_.erase(found);
    over.state = alert_state::resolved;
    over.changed_at = now;
    over.resolved_at = now;
    out.push_back(std::move(over));
    return;
  }
  if (found == open_.end()) {
    alert_record alert;
    alert.resource_type = "node";
    alert.resource_id = node_;
    alert.metric = metric;
    alert.node = node_;
    alert.severity = health_status::critical;
    alert.started_at = since;
    alert.changed_at = now;
    found = open_.emplace(metric, std::move(alert)).first;
  }
  found->second.message = message;
  out.push_back(found->second);
}

std::vector<alert_record> node_alarms::judge(const node_status& status, const cluster_status& cluster, timestamp now) {
  constexpr uint64_t mebi = 1 << 20;
  std::vector<alert_record> result;
  judge("disk_full", status.disk == disk_state::full || status.disk == disk_state::low,
        "The disk with " + status.data_dir + " has " + std::to_string(status.disk_free_bytes / mebi) +
          " MiB left. New tasks are rejected until you free disk space. No acknowledged data is lost.",
        now, now, result);
  size_t leaderless = 0;
  timestamp since = now;
  for (const auto& partition : cluster.partitions)
    if (partition.leader.empty() && partition.leaderless_since && *partition.leaderless_since + patience <= now) {
      ++leaderless;
      since = std::min(since, *partition.leaderless_since);
    }
  std::string away;
  for (const auto& node : cluster.nodes)
    if (!node.up)
      away += (away.empty() ? "" : ", ") + node.node;
  const auto is_stuck = leaderless > 0 && !is_receiving_state(cluster, now);
  const auto unreachable = away.empty() ? "" : " Unreachable from this node: " + away + ".";
  std::string stalled; // while its sender is up, this is no lost quorum
  for (const auto& x : cluster.partitions)
    for (const auto& node : cluster.nodes)
      if (node.up && !x.receiving_from.empty() && node.node == x.receiving_from)
        stalled = describe_receiving(x.partition, x.receiving_from, x.receiving);
  judge("snapshot_stalled", is_stuck && !stalled.empty(),
        "There has been no progress for " + std::to_string(snapshot_stall_time.count()) + " s while " + stalled +
          ". Run `overwatch doctor` on this node." + unreachable,
        now, now, result);
  judge("no_majority", is_stuck && stalled.empty(),
        std::to_string(leaderless) + " of " + std::to_string(cluster.partitions.size()) +
          " partitions have no leader (quorum lost). They cannot accept or start tasks until a majority of the nodes "
          "are up and connected." +
          unreachable,
        since, now, result);
  return result;
}

} // namespace overwatch
