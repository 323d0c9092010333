#pragma once

#include "messages/task.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace overwatch {

/// Keeps ordinary tasks off a node that returns while a workflow has undos to run on it, so that those run first.
///
/// Invariants: a node is held for a workflow only if it has been away, and only while one of that workflow's undos on
/// it remains. Once the node is back, the hold also ends when none of them runs, or at the limit, so an undo that waits
/// for something else never stalls the node.
class undo_holds {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A hold ends when none of its undos has been running for this long.
  static constexpr std::chrono::seconds idle_limit{10};

  struct links {
    std::function<bool(const std::string& node)> is_there;
    std::function<void(const std::string& node, const task_id& workflow, bool is_held)> hold;
    /// Precedes the end of a hold, for each undo that has yet to run.
    std::function<void(const std::string& node, const task_id& task)> reserve_files;
  };

  /// `limit`: the longest hold after a node's return.
  undo_holds(std::chrono::seconds limit, links to) : limit_{limit}, links_{std::move(to)} {}

  /// The workflow is going to undo this task on the node. `was_away` holds the node even if it is there now.
  void expect(const task_id& workflow, const task_id& task, const std::string& node, bool was_away = false);

  /// The undo of a task is running now. It need not have been expected.
  void undo_runs(const task_id& task, time_point now);

  /// The undo of a task has ended, with any result. Likewise.
  void undo_ended(const task_id& task, time_point now);

  void node_left(const std::string& node);

  /// Ends the holds that are due. Call it regularly.
  void look(time_point now);

private:
  using key = std::pair<std::string, task_id>; // a node and a workflow

  struct node_undos {
    std::set<task_id> tasks; // never empty
    bool is_held = false;
    std::optional<time_point> back_since;
    time_point last_progress;
  };

  void set_held(const key& of, node_undos& x, bool is_held) const;

  std::chrono::seconds limit_;
  links links_;
  std::map<key, node_undos> undos_;
  std::map<task_id, key> key_of_;
};

} // namespace overwatch
