#include "http/api/replication.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

// The router waits 3 s for a node that has just stopped responding.
constexpr milliseconds replication_timeout{4'000};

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
