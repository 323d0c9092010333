#pragma once

#include "messages/task.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// The automatic restores that were refused because they would have erased the changes of later tasks. Each is tried
/// again when a task with an overlapping snapshot has been rolled back.
///
/// This is in memory. After a restart or a leader change, such a restore stays owed until an operator runs it.
class refused_restores {
public:
  void add(const task_spec& spec, const task_state& state);
  void remove(const task_id& id) { refused_.erase(id); }
  bool has(const task_id& id) const { return refused_.count(id) > 0; }

  /// The restores to try after this task's rollback. Of those that overlap, it returns only the newest, whose own
  /// rollback then brings up the next.
  std::vector<task_id> unblocked_by(const task_spec& spec, const task_state& state) const;

private:
  struct restore {
    timestamp finished_at;
    std::vector<std::string> scopes;
  };

  std::map<task_id, restore> refused_;
};

} // namespace overwatch
