#pragma once

#include "messages/task.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace overwatch {

/// Keeps ordinary tasks off a node that returns while a workflow has yet to restore files on it. Such a restore waits
/// for the workflow's later undos, and would erase the work of a task that started meanwhile.
///
/// Invariants: a node is held for a workflow only if it has been away, and only while one of that workflow's restores
/// on it remains. Once the node is back, the hold also ends when the undos make no progress, or at the limit, so an
/// undo that waits for something else never stalls the node.
class undo_holds {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A hold ends when no undo of its workflow has been running for this long.
  static constexpr std::chrono::seconds idle_limit{10};

  struct links {
    std::function<bool(const std::string& node)> is_there;
    std::function<void(const std::string& node, int change)> count_holds;
  };

  /// `limit`: the longest hold after a node's return.
  undo_holds(std::chrono::seconds limit, links to) : limit_{limit}, links_{std::move(to)} {}

  /// The workflow is going to restore the files of this task on the node.
  void expect(const task_id& workflow, const task_id& task, const std::string& node);

  /// The undo of a task has ended, with any result. It need not have been expected.
  void undo_ended(const task_id& workflow, const task_id& task, time_point now);

  void node_left(const std::string& node);

  /// Ends the holds that are due. Call it regularly. `is_undoing` tells whether an undo of a workflow is running.
  void look(time_point now, const std::function<bool(const task_id& workflow)>& is_undoing);

private:
  struct node_restores {
    std::set<task_id> tasks; // never empty
    bool is_held = false;
    std::optional<time_point> back_since;
  };

  struct workflow_restores {
    std::map<std::string, node_restores> by_node; // never empty
    std::map<task_id, std::string> node_of;
    time_point last_progress;
  };

  void set_held(const std::string& node, node_restores& x, bool is_held) const;

  std::chrono::seconds limit_;
  links links_;
  std::map<task_id, workflow_restores> workflows_;
};

} // namespace overwatch
