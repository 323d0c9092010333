#pragma once

#include "http/api/service.hpp"
#include "messages/cluster.hpp"
#include "messages/replication_lag.hpp"

#include <string>
#include <vector>

/// The state of replication, for the cluster's routes and for `/metrics`.
namespace overwatch::http {

/// What the leaders report about their members; empty if none responds. Blocks for at most a few seconds.
lag_reply ask_for_lag(service& s);

/// What the leader that `group` names reports about `member`; null if that is unknown.
const member_lag* find_lag(const lag_reply& lag, const group_status& group, const group_member& member);

/// Why stopping `node` could end a quorum. Empty if, in every partition, the other voters that are up and have caught
/// up are a majority of all voters, `node` included.
std::string stop_obstacle(const cluster_status& cluster, const lag_reply& lag, const std::string& node);

/// The metric families of leadership, elections and lag; none if the node does not report its view in time.
std::vector<metric_family> replication_metrics(service& s);

} // namespace overwatch::http
