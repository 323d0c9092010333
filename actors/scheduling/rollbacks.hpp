#pragma once

#include "actors/scheduling/captured_files.hpp"
#include "actors/scheduling/proposals.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace overwatch {

/// Completed tasks that are rolled back: those that somebody asks for, and those of workflows that failed, one after
/// the other, the newest first. A task of a workflow is undone by its compensating task if it has one, otherwise from
/// its snapshot.
///
/// What a failed attempt changed is not its affair: `captured_files` puts that back before the attempt ends.
class rollbacks {
public:
  /// No error: it has ended, and the task says how.
  using answer = std::function<void(const caf::error&)>;
  /// Null: there is no such task.
  using found = std::function<void(const task_record*)>;
  using finder = std::function<void(const task_id&, found)>;

  rollbacks(proposals& to, captured_files& files, finder look_up)
    : proposals_{to}, files_{files}, look_up_{std::move(look_up)} {}

  void ask(const rollback_request& x, answer done);

  /// The rollback of a task that does not run has begun, or has ended.
  void follow(const task_change& change);

  /// It has begun: its files are put back, and the log is told.
  void undo(const task_id& id);

  /// Undoes the completed tasks of a workflow.
  void compensate(const workflow_record& x);

  /// Another node leads: that goes on with them.
  void give_up();

private:
  // Completed tasks of a workflow that are still to be rolled back.
  struct compensation {
    std::set<std::pair<timestamp, task_id>> tasks; // by when they ended
    std::set<task_id> with_compensating_task;
    size_t missing = 0; // tasks of which that is not known yet
    size_t undoing = 0; // those that are being rolled back
    bool failed = false;
  };

  void go_on(const task_id& workflow);
  void run_compensating_task(const task_id& step);
  void member_ended(const task_id& id, bool done);

  proposals& proposals_;
  captured_files& files_;
  finder look_up_;
  std::map<task_id, std::vector<answer>> waiting_;
  std::map<task_id, compensation> workflows_;
  std::map<task_id, task_id> workflow_of_; // of what is undone for one
};

} // namespace overwatch
