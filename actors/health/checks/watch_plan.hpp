#pragma once

#include "actors/health/checks/monitor_book.hpp"

#include <set>

namespace overwatch {

/// Which node looks at what: the one that the monitor names, its home, each one, or any one of those that report. Which
/// one that is follows from their names, so whoever leads next comes to the same, and little moves when a node comes or
/// goes.
/// No node gets pushed monitors: the health manager evaluates those.
///
/// A node that has not reported for `away_after` is away. Without actors, clock and I/O.
class watch_plan {
public:
  /// `own`: the node of the health manager.
  watch_plan(std::string own, const monitor_book& monitors, timestamp started);

  /// A node that reported to whoever led before; it may be away.
  void expect(const std::string& node) { nodes_.try_emplace(node); }

  /// A node that has started at `now`. It is away unless it reports in time.
  void expect(const std::string& node, timestamp now) { nodes_[node].expected_since = now; }
  void forget(const std::string& node);

  /// Sets the labels of a known node. Until then it gets no monitor that selects nodes by label.
  void set_labels(const std::string& node, const label_map& labels);

  /// True if a monitor needs the labels of a node, and they are not set.
  bool lacks_labels() const;

  /// True if the monitor selects nodes by labels that this one is known to lack.
  bool is_deselected(const std::string& node, const std::string& monitor) const;

  /// Whoever reports hears what it has to look at, if that is news. While not all nodes have reported to a new manager,
  /// those that have orders go on with them.
  watch_orders hear(const watch_report& x, timestamp now);

  /// The manager has not run for `pause` before `now`, so no report could reach it. That time counts as no silence.
  void discount(std::chrono::microseconds pause, timestamp now);

  /// Takes note of nodes that went away; answers with all that are.
  std::vector<std::string> look(timestamp now);
  bool is_away(const std::string& node) const;
  std::chrono::microseconds silence_of(const std::string& node, timestamp now) const;

  /// Shall this node look at the monitor's resources?
  bool looks(const std::string& node, const std::string& monitor) const;

  /// True if any one node may run the monitor, and it is assigned to another than `node`.
  bool has_moved(const std::string& node, const std::string& monitor) const;

  /// True if the sender of the report had this manager's current orders. Call `hear` first.
  bool has_current_orders(const watch_report& x) const;

  /// True if the node has reported all resources of its current orders after `time`.
  bool reported_all_since(const std::string& node, timestamp time) const;

  std::set<std::string> nodes() const;
  void move_times(std::chrono::microseconds by);

private:
  struct node {
    std::optional<timestamp> heard;
    std::optional<timestamp> expected_since; ///< none: since this manager started
    std::optional<timestamp> complete_at;    ///< its last report of all resources
    std::optional<label_map> labels;
    bool away = false;
    uint64_t version = 0;                   ///< of its orders
    std::map<std::string, uint64_t> orders; ///< monitors with their revisions
    std::pair<uint64_t, uint64_t> made_for; ///< revisions of monitors and nodes
  };

  bool is_settled(timestamp now) const;
  std::string any_node_for(const std::string& monitor) const;
  void renew_orders(const std::string& name, node& x);
  std::vector<monitor_record> take_changes(const std::string& name, node& x);

  std::string own_;
  const monitor_book& monitors_;
  timestamp started_;
  std::map<std::string, node> nodes_;
  uint64_t revision_ = 1; // of who is there
  uint64_t last_version_; // differs from all that earlier managers gave
};

inline constexpr auto away_after = std::chrono::seconds{30};   ///< three reports
inline constexpr auto settle_after = std::chrono::seconds{15}; ///< by then every node has reported

} // namespace overwatch
