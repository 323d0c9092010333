#pragma once

#include "messages/cluster.hpp"

#include <algorithm>
#include <string>

/// A node that receives the state as a Raft snapshot knows no leader until it has all of it, although the cluster is
/// healthy. These functions are thread-safe.
namespace overwatch {

/// A transfer without new data for so long has stalled.
inline constexpr std::chrono::seconds snapshot_stall_time{30};

/// True if a transfer to the node that reported the status has made progress lately. The node cannot tell then whether
/// any partition has a leader, because the transfers of the others may wait for their turn.
inline bool is_receiving_state(const cluster_status& cluster, timestamp now) {
  return std::ranges::any_of(cluster.partitions, [now](const group_status& x) {
    return x.received_at && *x.received_at > now - snapshot_stall_time && *x.received_at < now + snapshot_stall_time;
  });
}

inline std::string describe_receiving(partition_id partition, const std::string& sender, double bytes) {
  return "this node is receiving partition " + std::to_string(partition) + " as a Raft snapshot from node " + sender +
         " (at least " + std::to_string(static_cast<uint64_t>(std::max(0.0, bytes)) >> 20U) + " MiB so far)";
}

} // namespace overwatch
