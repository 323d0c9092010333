#pragma once

#include "messages/task_id.hpp"

#include <cstdint>
#include <set>
#include <utility>

namespace overwatch {

/// Why a node takes no tasks. Only the last cause lets compensating tasks start.
enum class hold_cause : uint8_t {
  restore,         ///< the owner is a task whose files have to be restored there first
  other_partition, ///< the control partition has one of the other holds for undos; see `restoring_setting`
  parked_tasks,    ///< it has returned, and the tasks that waited for it are not ready yet
  undos,           ///< the owner is a workflow that has undos to run there; see `undo_holds`
};

/// All holds of one node, each with its owner and cause. Setting or ending a hold twice has no further effect.
class node_holds {
public:
  void set(hold_cause cause, const task_id& owner, bool is_held) {
    if (is_held)
      holds_.emplace(cause, owner);
    else
      holds_.erase({cause, owner});
  }

  bool stops_all_tasks() const { return !holds_.empty() && holds_.begin()->first != hold_cause::undos; }
  bool admits_only_undos() const { return !holds_.empty() && holds_.rbegin()->first == hold_cause::undos; }
  bool awaits_undos() const { return holds_.size() > holds_.count({hold_cause::parked_tasks, {}}); }

private:
  std::set<std::pair<hold_cause, task_id>> holds_;
};

} // namespace overwatch
