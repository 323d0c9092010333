#pragma once

#include "messages/envelope.hpp"
#include "messages/task_id.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Which members lag behind their leader.
namespace overwatch {

/// Asks the leaders of all partitions. A partition is missing from the reply if its leader is unknown, does not respond
/// within 3 s.
struct lag_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, lag_request&) {
  return in_envelope(f, {});
}

/// One member of one partition, as the leader sees it.
struct member_lag {
  partition_id partition = 0;
  std::string leader;                ///< the node that reports this. During a leader change, two nodes may.
  uint64_t member = 0;               ///< as in `group_member::id`
  bool is_behind = false;            ///< it has not stored entries that it should have had 2 s ago
  std::optional<uint64_t> entries{}; ///< of the Raft log that it lacks; none until it has responded to this leader
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, member_lag& x) {
  return in_envelope(f, {}, x.partition, x.leader, x.member, x.is_behind, x.entries);
}

struct lag_reply {
  std::vector<member_lag> members;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, lag_reply& x) {
  return in_envelope(f, {}, x.members);
}

} // namespace overwatch
