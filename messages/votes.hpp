#pragma once

#include "messages/cluster.hpp"

#include <algorithm>

/// Whether a node counts in the majorities of its cluster. These functions are thread-safe.
namespace overwatch {

/// `member` is the id of the node's data directory. Its name would also match the member that it replaces.
inline bool votes_in(const group_status& group, uint64_t member) {
  const auto is_own_vote = [member](const group_member& x) { return x.id == member && x.voter; };
  return std::ranges::any_of(group.members, is_own_vote);
}

/// True if the node that reported the status follows the leader of a partition in which it does not vote yet.
inline bool is_learner(const cluster_status& cluster) {
  const auto own = std::ranges::find_if(cluster.nodes, [&](const node_summary& x) { return x.node == cluster.node; });
  return own != cluster.nodes.end() && std::ranges::any_of(cluster.partitions, [&](const group_status& x) {
           return !x.leader.empty() && !votes_in(x, own->id);
         });
}

} // namespace overwatch
