#pragma once

#include "messages/alert.hpp"
#include "messages/cluster.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// What a node must say of itself when the log cannot: that the disk is full, that a partition has no majority, or
/// that the Raft snapshot which it waits for has stalled.
/// Nothing but a judgement: who owns it looks, and passes on what it says.
class node_alarms {
public:
  /// Elections take some seconds; a leader that is missed for longer does not come by itself.
  static constexpr std::chrono::seconds patience{30};

  explicit node_alarms(std::string node) : node_{std::move(node)} {}

  /// What is wrong, each time that it is asked, and once what is over.
  std::vector<alert_record> judge(const node_status& status, const cluster_status& cluster, timestamp now);

private:
  void judge(const std::string& metric, bool is_bad, const std::string& message, timestamp since, timestamp now,
             std::vector<alert_record>& out);

  std::string node_;
  std::map<std::string, alert_record> open_; ///< by metric
};

} // namespace overwatch
