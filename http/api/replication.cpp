#include "http/api/replication.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <format>

namespace overwatch::http {

namespace {

// The router waits 3 s for a node that has just stopped responding.
constexpr milliseconds replication_timeout{4'000};

// Why a voter would not count toward the quorum; empty if it would.
std::string_view voter_fault(const cluster_status& cluster, const lag_reply& lag, const group_status& group,
                             const group_member& voter) {
  const auto server = std::ranges::find(cluster.nodes, voter.node, &node_summary::node);
  if (server == cluster.nodes.end() || !server->up)
    return "is down";
  if (const auto* found = find_lag(lag, group, voter))
    return found->is_behind ? "is behind" : "";
  return voter.node == group.leader ? "" : "is not known to have caught up";
}

} // namespace

lag_reply ask_for_lag(service& s) {
  auto reply = s.gateway.ask<lag_reply>(lag_request{}, replication_timeout);
  return reply ? std::move(*reply) : lag_reply{};
}

const member_lag* find_lag(const lag_reply& lag, const group_status& group, const group_member& member) {
  const auto found = std::ranges::find_if(lag.members, [&](const member_lag& x) {
    return x.partition == group.partition && x.member == member.id && x.leader == group.leader;
  });
  return found == lag.members.end() ? nullptr : &*found;
}

std::string stop_obstacle(const cluster_status& cluster, const lag_reply& lag, const std::string& node) {
  if (cluster.partitions.empty())
    return "the queried node has not joined a cluster";
  for (const auto& group : cluster.partitions) {
    size_t voters = 0;
    size_t remaining = 0;
    std::vector<std::string> faults;
    for (const auto& member : group.members) {
      voters += member.voter ? 1 : 0;
      if (!member.voter || member.node == node)
        continue;
      if (const auto fault = voter_fault(cluster, lag, group, member); fault.empty())
        ++remaining;
      else
        faults.push_back(std::format("{} {}", member.node, fault));
    }
    if (2 * remaining > voters)
      continue;
    if (voters == 1 && faults.empty())
      return "it is the only voter, so the cluster is unavailable until it returns";
    return std::format("partition {} would lose its quorum, with {} of {} voters left{}{}", group.partition, remaining,
                       voters, faults.empty() ? "" : ": ", strings::join(faults, ", "));
  }
  return {};
}

std::vector<metric_family> replication_metrics(service& s) {
  const auto deadline = std::chrono::steady_clock::now() + replication_timeout;
  const auto view = std::make_shared<reply_slot<cluster_status>>();
  s.gateway.ask_for<cluster_status>(cluster_request{},
                                    [view](caf::expected<cluster_status> x) { view->set(std::move(x)); });
  const auto lag = ask_for_lag(s);
  const auto cluster = view->wait(std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now()));
  if (!cluster)
    return {};
  metric_family has_leader{
    "overwatch_raft_has_leader", "1 if this node knows the partition's leader.", metric_type::gauge, {}};
  metric_family is_leader{"overwatch_raft_is_leader", "1 if this node leads the partition.", metric_type::gauge, {}};
  metric_family elections{
    "overwatch_raft_elections_total", "Elections in the partition, which is its Raft term.", metric_type::counter, {}};
  metric_family behind{"overwatch_raft_member_behind",
                       "1 if the leader reports that the member lags by more than 2 s.",
                       metric_type::gauge,
                       {}};
  for (const auto& group : cluster->partitions) {
    const auto partition = std::to_string(group.partition);
    has_leader.samples.push_back({{{"partition", partition}}, group.leader.empty() ? 0.0 : 1.0, {}});
    is_leader.samples.push_back({{{"partition", partition}}, group.leads ? 1.0 : 0.0, {}});
    elections.samples.push_back({{{"partition", partition}}, static_cast<double>(group.term), {}});
    std::map<std::string, bool> nodes; // a node whose disk was replaced is two members for a while
    for (const auto& member : group.members)
      if (const auto* found = find_lag(lag, group, member))
        nodes[member.node] |= found->is_behind;
    for (const auto& [node, is_behind] : nodes)
      behind.samples.push_back({{{"partition", partition}, {"node", node}}, is_behind ? 1.0 : 0.0, {}});
  }
  return {std::move(has_leader), std::move(is_leader), std::move(elections), std::move(behind)};
}

} // namespace overwatch::http
