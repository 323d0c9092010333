#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <string>

/// Which replicas are behind, according to a response of `GET /cluster`.
namespace overwatch::cli {

struct replica_lag {
  bool is_known = false;
  bool is_behind = false;
  uint64_t entries = 0; ///< that it lacks; 0 also if the leader does not know
};

/// `member` is one of those of the partition `group`.
replica_lag lag_of(const boost::json::value& group, const boost::json::value& member);

/// A sentence that names the leaders which have not reported the lag of their replicas; empty if there are none.
std::string note_on_unknown_lag(const boost::json::value& cluster);

/// True if a Raft snapshot transfer to the queried node has made progress lately. That node may then know no leader.
bool is_receiving_state(const boost::json::value& cluster);

/// Describes the transfer of this partition to the queried node. Empty if there is none.
std::string snapshot_progress_of(const boost::json::value& group);

} // namespace overwatch::cli
