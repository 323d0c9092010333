#pragma once

#include "messages/alert.hpp"
#include "runtime/monitoring/notify/stall_watch.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// What a node must say of itself when the log cannot: that the disk is full, that a partition has no leader or
/// commits nothing, that the node does not respond, or that the Raft snapshot which it waits for has stalled.
/// Nothing but a judgement: who owns it looks, and passes on what it says.
class node_alarms {
public:
  /// Elections take some seconds; a leader that is missed for longer does not come by itself.
  static constexpr std::chrono::seconds patience{30};

  explicit node_alarms(std::string node) : node_{std::move(node)} {}

  /// What is wrong, each time that it is asked, and once what is over. A missing response resolves nothing. Call it
  /// once per `stall_watch::check_interval`.
  std::vector<alert_record> judge(const node_check& x, timestamp now);

private:
  struct finding {
    std::string message{}; // empty: nothing is wrong
    timestamp since{};
  };

  finding find_stall(const node_check& x, timestamp now) const;
  void update(const std::string& metric, const finding& x, bool may_resolve, timestamp now,
              std::vector<alert_record>& out);

  std::string node_;
  stall_watch stalls_;
  std::map<std::string, alert_record> open_; ///< by metric
};

} // namespace overwatch
