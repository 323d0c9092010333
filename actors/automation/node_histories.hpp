#pragma once

#include "actors/automation/schedule_outcomes.hpp"
#include "actors/state/log/command.hpp"
#include "actors/state/documents/node_history_document.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// Shortens a history to `max_node_history` entries. The newest scheduled run and the newest outcome stay, because they
/// decide about the alert.
void trim_node_history(std::vector<schedule_slot>& history);

/// The history of each schedule on each node, and which of them are not stored yet. Each is a document of its own, so a
/// run costs the same in a fleet of any size, and one node cannot push out the failure of another. Without actors,
/// clock and I/O.
class node_histories {
public:
  static constexpr size_t max_batch = 200; ///< documents in one log entry

  /// A stored document of the kind `edge`. Others than histories are ignored.
  void load(const std::string& name, const std::string& value);

  /// A run of this schedule has ended on `run.node`.
  void record(const schedule_record& schedule, ended_run run);

  /// The cluster has submitted or skipped a slot for the node.
  void note(const node_history_key& key, schedule_slot slot);

  /// Takes the newest slots of an edge node that fires the schedule itself; they may be forged. Returns the skipped,
  /// missed and refused ones that are new, oldest first.
  std::vector<schedule_slot> merge(const node_history_key& key, std::vector<schedule_slot> reported, timestamp now);

  /// Removes the schedule's histories on the nodes for which `stays` is false.
  void keep_only(const std::string& schedule, const std::function<bool(const std::string& node)>& stays);
  void remove(const node_history_key& key);

  /// The schedules that have a history.
  std::vector<std::string> schedules() const;

  /// By node. `node`: only this one; empty: all.
  std::vector<node_history> list(const std::string& schedule, const std::string& node = {}) const;

  /// The next changes to store; empty if there are none, or while a batch is under way. Call `settle` afterwards.
  std::vector<command> take_batch();

  /// The batch was stored, or its documents have to be stored again.
  void settle(bool is_stored);

  bool has_batch() const { return batch_.empty() && !queue_.empty(); }

  /// All changes so far were in a batch once `settled` has reached this number.
  uint64_t queued() const { return queued_; }
  uint64_t settled() const { return settled_; }

private:
  void store(const node_history_key& key, std::vector<schedule_slot> history);
  void enqueue(const node_history_key& key);
  const std::vector<schedule_slot>* find(const node_history_key& key) const;
  std::vector<schedule_slot> copy_of(const node_history_key& key) const;

  std::map<std::string, std::map<std::string, std::vector<schedule_slot>>> histories_; // by schedule and node
  std::deque<node_history_key> queue_;
  std::set<std::string> in_queue_; // document names
  std::vector<node_history_key> batch_;
  uint64_t queued_ = 0;
  uint64_t settled_ = 0;
};

} // namespace overwatch
