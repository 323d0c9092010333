#pragma once

#include "messages/cluster.hpp"
#include "messages/requests.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace overwatch {

/// What one check of a node has found. A request without a response in time leaves its member empty.
struct node_check {
  std::optional<node_status> status{};
  std::optional<cluster_status> cluster{};
  bool is_migrating = false; ///< the node migrates its store, and serves no requests meanwhile
};

/// Notices that a node stores nothing although its partitions may have leaders: entries wait without any commit, or the
/// node does not respond to its own requests.
///
/// It counts consecutive checks instead of measuring time, and counts anew after a late one, so the suspension of a
/// machine is no stall. A confirmed stall ends only with a check that disproves it or finds an excuse. Not thread-safe.
class stall_watch {
public:
  static constexpr std::chrono::seconds check_interval{10};
  static constexpr uint32_t needed_checks = 4; ///< which span 30 s

  void take(const node_check& x, timestamp now);

  /// Since when the node has not responded; none unless that is confirmed.
  std::optional<timestamp> silent_since() const { return silence_.confirmed_since(); }

  /// Since when entries of the partition have waited without any commit; none unless that is confirmed.
  std::optional<timestamp> waiting_since(partition_id partition) const;

private:
  /// Consecutive checks with the same finding.
  struct streak {
    uint32_t checks = 0;
    timestamp since{};

    void extend(bool is_late, timestamp now);
    std::optional<timestamp> confirmed_since() const;
  };

  struct commit_wait {
    uint64_t committed = 0;
    streak unchanged{};
  };

  std::optional<timestamp> checked_at_;
  bool has_started_ = false; // the node has served since its start, its migration or its last Raft snapshot
  streak silence_;
  std::map<partition_id, commit_wait> waits_; // of the partitions with uncommitted entries at the last check
};

} // namespace overwatch
