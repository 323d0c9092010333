#pragma once

#include "messages/schedule.hpp"

#include <functional>
#include <string>
#include <vector>

/// Records how runs ended in the history of their schedule, as a `run_note`.
namespace overwatch {

struct ended_run {
  task_id id;
  std::string note;
  bool by_hand = false;
  timestamp slot{};
  timestamp created_at{};  ///< of the task; the epoch if it was deleted
  std::string node{};      ///< that the task is pinned to
  bool reported = false;   ///< that edge node started it itself
  bool is_retried = false; ///< it did not complete, but a retry of it has
  task_id retry_of{};      ///< of such a retry: the run; nil for a run itself
  bool is_retry = false;   ///< its outcome is recorded only if a due run has entered it into the history
};

/// A completed retry of a run of this schedule.
struct schedule_retry {
  std::string schedule;
  ended_run run;
};

inline constexpr size_t max_standing_failures = 10;
inline constexpr size_t max_run_error_bytes = 400;
inline constexpr uint32_t max_run_output_lines = 20;
inline constexpr size_t max_run_output_bytes = 1'500;

/// `task` has ended. `output`: its last log entries, oldest first.
ended_run ended_run_of(const task_record& task, const std::vector<log_entry>& output);

/// The retry that has completed in place of a schedule's run; nil if there is none.
task_id completed_retry_of(const task_record& run);

/// `retry` is the task that `completed_retry_of(run)` names.
schedule_retry schedule_retry_of(const task_record& run, const task_record& retry);

/// A run whose task was deleted before its outcome was recorded.
ended_run deleted_run(const task_id& id);

/// The tasks in the history that have no outcome yet, oldest first.
std::vector<task_id> unrecorded_runs(const schedule_record& record);

/// The runs that a completed retry would make up for: the newest failure and the cancelled runs after it, unless
/// a later run has completed. They are the `standing_failures` of a schedule that runs on each node.
std::vector<task_id> retryable_runs(const schedule_record& record);

/// Does nothing if the run has its outcome already, or belongs to a removed schedule of the same name. Only the newest
/// failure keeps its output. A run moves to the front if it has left the history, or fails after a later run has ended,
/// so that the first outcome in the history is the one that decides about the schedule's alert.
///
/// In a schedule that runs on each node, an error names its node. That failure stays in front until a run on the same
/// node completes, so that the schedule's last run does not look healthy.
///
/// A retry is recorded directly in front of its run, if that is one of the `retryable_runs`.
void record_run(schedule_record& record, const ended_run& run);

/// The newest failure of each node that has not succeeded since, as far as the history reaches back.
std::vector<ended_run> standing_failures(const schedule_record& record);

/// The failures of nodes that the schedule no longer targets lose their place in front.
void release_failures(schedule_record& record, const std::function<bool(const std::string& node)>& is_target);

} // namespace overwatch
