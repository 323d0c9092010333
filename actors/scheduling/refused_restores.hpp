#pragma once

#include "messages/task.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// The automatic restores that were refused because they would have erased the changes of later tasks. Each is tried
/// again when a later task with an overlapping snapshot has been rolled back.
///
/// This is in memory. After a restart or a leader change, such a restore stays owed until an operator runs it.
class refused_restores {
public:
  void add(const task_spec& spec, const task_state& state);
  void remove(const task_id& id) { refused_.erase(id); }
  bool has(const task_id& id) const { return refused_.count(id) > 0; }

  /// The task has been rolled back. Returns the restores to try now: of those that overlap only the newest, whose own
  /// rollback then brings up the next. The restores of later tasks would bring this task's changes back, so they are
  /// left to an operator.
  std::vector<task_id> note_rollback(const task_spec& spec, const task_state& state);

private:
  struct restore {
    timestamp finished_at;
    std::vector<std::string> scopes;
  };

  std::map<task_id, restore> refused_;
};

} // namespace overwatch
