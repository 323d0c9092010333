#pragma once

#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/delivery/silence_book.hpp"
#include "messages/edge.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Of the monitor document that holds an `edge_progress`. The node's name follows. No monitor can have such a name.
inline constexpr std::string_view edge_progress_prefix = "/edge/";

/// What the health manager has applied of an edge node. It is in the same log entry as the alerts that it caused.
struct edge_progress {
  timestamp joined_at;                   ///< of the node; another device with its name starts anew
  uint64_t sequence = 0;                 ///< of the newest applied status change
  timestamp changed_at;                  ///< no later change is applied with an earlier time
  uint64_t dropped = 0;                  ///< outbox entries that an alert has reported
  std::optional<timestamp> dropped_at;   ///< set while that alert is open
  std::vector<resource_state> resources; ///< only in the document: the next leader cannot ask an offline node
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_progress& x) {
  return f(x.joined_at, x.sequence, x.changed_at, x.dropped, x.dropped_at, x.resources);
}

/// The edge nodes, their monitors, and how current their reports are. They are not in the `watch_plan`, so they add no
/// cost to the assignment of other monitors, to the list of expected nodes or to gates. Without actors, clock and I/O.
class edge_book {
public:
  struct node {
    edge_record record;
    edge_progress progress;
    std::optional<timestamp> heard;      ///< its newest request
    std::optional<timestamp> current_at; ///< when its outbox was last known to hold no older status change
    timestamp replays_until;             ///< it may still be delivering old status changes
    timestamp evaluated_at;              ///< its overdue alert
    std::vector<silence> acknowledged;   ///< one for each acknowledged alert, which stops its repairs
  };

  /// `monitors` and `silences` must outlive the book.
  edge_book(const monitor_book& monitors, const silence_book& silences, timestamp started)
    : monitors_{monitors}, silences_{silences}, started_{started} {}

  void set(edge_record x);
  void remove(const std::string& name) { nodes_.erase(name); }
  node* find(const std::string& name);
  const node* find(const std::string& name) const;
  std::map<std::string, node>& all() { return nodes_; }
  size_t size() const { return nodes_.size(); }

  /// True if the monitor names or selects the node. It may be paused.
  bool is_assigned(const node& x, const std::string& monitor) const;

  /// The version is a digest of the content, so it is the same under every leader. `known`: the node's version.
  watch_orders orders_for(const node& x, uint64_t known) const;

  /// The node delivered a status change from before its connection, or one that shows the present.
  static void note_report(node& x, bool is_late, timestamp now);

  /// True if the node is online and the states of its resources are those of the present.
  bool is_current(const std::string& name, timestamp now) const;

  /// True while the end of an incident may still be in the node's outbox.
  bool is_replaying(const std::string& name, timestamp now) const;

  /// Since when the node has been unreachable, if that is longer than its allowance.
  std::optional<timestamp> overdue_since(const node& x, timestamp now) const;

  void move_times(std::chrono::microseconds by);

private:
  monitor_record silences_for(const node& x, const std::vector<const std::string*>& repaired) const;

  const monitor_book& monitors_;
  const silence_book& silences_;
  timestamp started_;
  std::map<std::string, node> nodes_;
};

/// A connected node sends a request at least this often: every 30 s, and some margin.
inline constexpr auto edge_request_patience = std::chrono::seconds{45};

} // namespace overwatch
