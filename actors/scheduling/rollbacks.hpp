#pragma once

#include "actors/scheduling/captured_files.hpp"
#include "actors/scheduling/proposals.hpp"
#include "actors/scheduling/refused_restores.hpp"
#include "actors/scheduling/undo_holds.hpp"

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
/// `captured_files` puts back what a failed attempt changed before that attempt ends. This class takes over only if the
/// task has ended and still `awaits_restore`.
class rollbacks {
public:
  /// No error: it has ended, and the task says how.
  using answer = std::function<void(const caf::error&)>;
  /// Null: there is no such task.
  using found = std::function<void(const task_record*)>;
  using finder = std::function<void(const task_id&, found)>;

  using time_point = captured_files::time_point;

  struct links {
    finder look_up;
    std::function<bool()> undos_stay_owed;                           ///< the partition has `owed_undo_format`
    std::function<bool(const std::string& task_type)> runs_on_nodes; ///< as opposed to attached workers
    std::function<time_point()> steady_clock;
    undo_holds::links holds;
  };

  /// A compensation that has not begun within `limit` is overdue.
  rollbacks(proposals& to, captured_files& files, std::chrono::seconds limit, links x)
    : proposals_{to}, files_{files}, limit_{limit}, links_{std::move(x)}, holds_{limit, links_.holds} {}

  void ask(const rollback_request& x, answer done);

  /// Takes every change of a task.
  void follow(const task_change& change);

  /// The finished task is being rolled back, or `awaits_restore`: its files are put back, and the log is told.
  void undo(const task_spec& spec, const task_state& state);

  /// The node is unreachable, or has started again. Its restores are repeated before it gets other tasks.
  void node_left(const std::string& node);

  /// Reports the compensations that are overdue. Call it regularly while `is_busy`.
  void look();
  bool is_busy() const { return !workflows_.empty(); }

  /// Undoes the completed tasks of a workflow.
  void compensate(const workflow_record& x);

  /// Another node leads: that goes on with them.
  void give_up();

private:
  // Completed tasks of a workflow that are still to be rolled back.
  struct compensation {
    std::set<std::pair<timestamp, task_id>> tasks;     // by when they ended
    std::map<task_id, std::string> compensating_types; // of those that have a compensating task
    size_t missing = 0;                                // tasks of which that is not known yet
    size_t undoing = 0;                                // those that are being rolled back
    bool failed = false;
    task_id current;                        // the newest of those
    time_point look_at = time_point::max(); // whether it is overdue
  };

  void go_on(const task_id& workflow);
  void await(compensation& x, const task_id& member);
  void begin_restore(const task_id& id);
  void follow_refusals(const task_spec& spec, const task_state& state);
  void run_compensating_task(const task_id& step, const std::string& task_type);
  void check_overdue(const task_id& member);
  void report_overdue(const task_id& member, std::string why);
  void member_ended(const task_id& id, bool done);

  proposals& proposals_;
  captured_files& files_;
  std::chrono::seconds limit_;
  links links_;
  undo_holds holds_;
  refused_restores refused_;
  std::set<task_id> compensated_now_; // their compensating tasks are running
  std::set<task_id> restoring_;       // from `undo` until the log has the result
  std::set<task_id> blocked_;         // their restore waits for a scope
  uint64_t freed_scopes_ = 0;
  std::map<task_id, std::vector<answer>> waiting_;
  std::map<task_id, compensation> workflows_;
  std::map<task_id, task_id> workflow_of_; // of what is undone for one
};

} // namespace overwatch
