#include "runtime/monitoring/notify/node_alarms.hpp"

#include "config/text/strings.hpp"
#include "messages/snapshot_progress.hpp"

#include <algorithm>

namespace overwatch {

namespace {

bool has_lost_leader(const group_status& x, timestamp now) {
  return x.leader.empty() && x.leaderless_since && *x.leaderless_since + node_alarms::patience <= now;
}

std::string describe_full_disk(const node_status& x) {
  if (x.disk != disk_state::full && x.disk != disk_state::low)
    return {};
  return "The disk with " + x.data_dir + " has " + std::to_string(x.disk_free_bytes >> 20U) +
         " MiB left. New tasks are rejected until you free disk space. No acknowledged data is lost.";
}

std::string describe_other_servers(const cluster_status& cluster) {
  std::vector<std::string> away;
  std::string problems;
  for (const auto& x : cluster.nodes)
    if (!x.up)
      away.push_back(x.node);
    else if (!x.problem.empty())
      problems += " Node " + x.node + ": " + x.problem + '.';
  return (away.empty() ? "" : " Unreachable from this node: " + strings::join(away, ", ") + '.') + problems;
}

// While its sender is up, a stalled transfer is no lost quorum.
std::string describe_stalled_snapshot(const cluster_status& cluster, timestamp now) {
  const auto& groups = cluster.partitions;
  if (is_receiving_state(cluster, now) ||
      std::none_of(groups.begin(), groups.end(), [now](const auto& x) { return has_lost_leader(x, now); }))
    return {};
  for (const auto& x : groups)
    for (const auto& node : cluster.nodes)
      if (node.up && !x.receiving_from.empty() && node.node == x.receiving_from)
        return "There has been no progress for " + std::to_string(snapshot_stall_time.count()) + " s while " +
               describe_receiving(x.partition, x.receiving_from, x.receiving) +
               ". Run `overwatch doctor` on this node." + describe_other_servers(cluster);
  return {};
}

// A node that has not joined yet knows no voters, so all nodes count for it.
bool reaches_majority(const cluster_status& cluster, const group_status& group) {
  int balance = 0;
  for (const auto& node : cluster.nodes) {
    const auto is_its_vote = [&node](const group_member& x) { return x.voter && x.node == node.node; };
    if (group.members.empty() || std::any_of(group.members.begin(), group.members.end(), is_its_vote))
      balance += node.up ? 1 : -1;
  }
  return balance > 0;
}

std::string describe_missing_leader(const cluster_status& cluster, const group_status& group) {
  return reaches_majority(cluster, group)
           ? " have no leader that this node can reach, although it reaches a majority of the servers. Check the "
             "servers' disks and the links between them."
           : " have no leader (quorum lost). They cannot accept or start tasks until a majority of the nodes are up "
             "and connected.";
}

// Only the leader knows what each member has stored.
std::string describe_missing_commits(const group_status& group) {
  std::vector<std::string> behind;
  for (const auto& x : group.members)
    if (group.leads && x.voter && x.match_index <= group.committed)
      behind.push_back(x.node);
  return " have committed nothing for 30 s although entries wait, as seen from this node. " +
         (behind.empty() ? "Check the servers' disks and the links between them."
                         : "These servers have not stored them: " + strings::join(behind, ", ") +
                             ". Check whether their disks hang or are full, and their network.");
}

} // namespace

void node_alarms::update(const std::string& metric, const finding& x, bool may_resolve, timestamp now,
                         std::vector<alert_record>& out) {
  auto found = open_.find(metric);
  if (found == open_.end()) {
    if (x.message.empty())
      return;
    alert_record alert;
    alert.resource_type = "node";
    alert.resource_id = node_;
    alert.metric = metric;
    alert.node = node_;
    alert.severity = health_status::critical;
    alert.started_at = x.since;
    alert.changed_at = now;
    found = open_.emplace(metric, std::move(alert)).first;
  }
  if (!x.message.empty())
    found->second.message = x.message;
  auto& reported = out.emplace_back(found->second);
  if (x.message.empty() && may_resolve) {
    reported.state = alert_state::resolved;
    reported.changed_at = now;
    reported.resolved_at = now;
    open_.erase(found);
  }
}

node_alarms::finding node_alarms::find_stall(const node_check& x, timestamp now) const {
  finding result{{}, now};
  const auto add = [&result](const std::string& text) { result.message += (result.message.empty() ? "" : " ") + text; };
  if (const auto since = stalls_.silent_since()) {
    result.since = *since;
    add("This node has not responded to its own status requests for 30 s. Check whether its disk hangs.");
  }
  if (!x.cluster || is_receiving_state(*x.cluster, now) || !describe_stalled_snapshot(*x.cluster, now).empty())
    return result;
  const auto& cluster = *x.cluster;
  std::vector<const group_status*> leaderless;
  std::vector<const group_status*> waiting;
  for (const auto& group : cluster.partitions) {
    const auto is_leaderless = has_lost_leader(group, now);
    if (const auto since = is_leaderless ? group.leaderless_since : stalls_.waiting_since(group.partition)) {
      // Entries wait from before the leader steps down, and receivers get only the first message.
      const auto lacks_quorum = group.leader.empty() && !reaches_majority(cluster, group);
      (is_leaderless || lacks_quorum ? leaderless : waiting).push_back(&group);
      result.since = std::min(result.since, *since);
    }
  }
  const auto of_all = " of " + std::to_string(cluster.partitions.size()) + " partitions";
  if (!leaderless.empty())
    add(std::to_string(leaderless.size()) + of_all + describe_missing_leader(cluster, *leaderless.front()));
  if (!waiting.empty())
    add(std::to_string(waiting.size()) + of_all + describe_missing_commits(*waiting.front()));
  if (!result.message.empty())
    result.message += describe_other_servers(cluster);
  return result;
}

std::vector<alert_record> node_alarms::judge(const node_check& x, timestamp now) {
  stalls_.take(x, now);
  std::vector<alert_record> result;
  update("disk_full", {x.status ? describe_full_disk(*x.status) : "", now}, x.status.has_value(), now, result);
  update("snapshot_stalled", {x.cluster ? describe_stalled_snapshot(*x.cluster, now) : "", now}, x.cluster.has_value(),
         now, result);
  update("no_majority", x.is_migrating ? finding{} : find_stall(x, now), x.status && x.cluster, now, result);
  return result;
}

} // namespace overwatch
