#pragma once

#include "actors/scheduling/captured_files.hpp"
#include "actors/scheduling/proposals.hpp"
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
/// its snapshot. The undos of a node that stays away form a sequence of their own, which runs when it returns
/// (`rollbacks_workflows.cpp`).
///
/// `captured_files` puts back what a failed attempt changed before that attempt ends. This class takes over only if the
/// task has ended and still `awaits_restore`.
///
/// Invariant: all that decides an outcome is in the log, so a new leader goes on alike.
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
    std::function<bool(const std::string& task_type)> runs_on_nodes; ///< as opposed to attached workers
    std::function<time_point()> steady_clock;
    std::function<timestamp()> clock;
    std::function<void(const std::string& node, const task_id& workflow, bool is_held)> hold;
  };

  /// A compensation that has not begun within `limit` is overdue.
  rollbacks(proposals& to, captured_files& files, std::chrono::seconds limit, links x);

  void ask(const rollback_request& x, answer done);

  /// Takes every change of a task.
  void follow(const task_change& change);

  /// Takes each of `role_report::later_undos`, before any workflow.
  void resume(const task_record& x);

  /// Begins an automatic restore, as soon as no other task holds its scope.
  void begin_restore(const task_id& id);

  /// The finished task is being rolled back, or `awaits_restore`: its files are put back, and the log is told.
  void undo(const task_spec& spec, const task_state& state);

  /// The node is unreachable, or has started again. Its restores are repeated before it gets other tasks.
  void node_left(const std::string& node);

  /// Goes on with what waits for a node, and reports what is overdue. Call it regularly while `is_busy`.
  void look();
  bool is_busy() const { return !sequences_.empty() || !superseded_.empty(); }

  /// Undoes the completed tasks of a workflow.
  void compensate(const workflow_record& workflow);

  /// Another node leads: that goes on with them.
  void give_up();

private:
  // The undo of one completed task of a workflow.
  struct step {
    task_id id;
    std::string compensating_type{};       // empty: it is a restore
    std::string node{};                    // where it has to run; empty: on no particular node
    std::optional<timestamp> started_at{}; // of the task, if the undo follows it to a renamed server
    bool may_leave_node = false;           // if that server is removed
  };

  // A workflow, and the absent node whose undos these are. Without a node, it is the workflow's own compensation.
  using sequence_key = std::pair<task_id, std::string>;
  using position = std::pair<timestamp, task_id>; // by when the task ended

  // Undos that run one after the other.
  struct sequence {
    std::map<position, step> remaining;
    std::map<task_id, std::pair<position, step>> running; // several only if an operator has begun some
    size_t missing = 0;                                   // tasks that are being looked up
    bool is_moving = false; // a command is on its way that defers an undo, or moves it to another server
    bool failed = false;
    time_point look_at = time_point::max(); // whether the running one is overdue
  };

  void follow_superseded(const task_spec& spec);
  void release_superseded();

  // Workflows.
  std::optional<step> step_of(const task_record& x) const;
  std::string node_of(const step& x) const;
  node_presence presence_for(const step& x) const;
  void add_member(const task_id& workflow, const task_id& id, const task_record* task);
  void add_deferred(const task_id& workflow, const position& at, step x);
  void go_on(const sequence_key& key);
  void begin(const sequence_key& key, position at);
  void look_after_running(const sequence_key& key, time_point now);
  void defer(const sequence_key& key, const position& at, const step& x);
  void run_compensating_task(const step& x);
  void check_overdue(const task_id& member);
  void report_overdue(const task_id& member, std::string why);
  void member_ended(const task_id& id, bool done);
  std::optional<sequence_key> leave_sequence(const task_id& id, bool done);

  proposals& proposals_;
  captured_files& files_;
  std::chrono::seconds limit_;
  links links_;
  undo_holds holds_;
  std::set<task_id> compensated_now_; // their compensating tasks are running
  std::set<task_id> restoring_;       // from `undo` until the log has the result
  std::set<task_id> blocked_;         // their restore waits for a scope
  uint64_t freed_scopes_ = 0;
  std::map<task_id, std::vector<answer>> waiting_;
  std::map<sequence_key, sequence> sequences_;
  std::map<task_id, sequence_key> sequence_of_;        // of each undo that remains or runs
  std::map<task_id, std::vector<task_id>> superseded_; // and by which tasks
  time_point next_release_;
};

} // namespace overwatch
