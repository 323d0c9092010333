#pragma once

#include "messages/envelope.hpp"
#include "messages/held_tasks.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// The task types whose work fails.
namespace overwatch {

/// How many of a type's newest outcomes `type_health::recent_failures` covers.
inline constexpr uint32_t recent_outcomes = 20;

/// Returns the types with a recent failure, a held task, a skipped undo or an unsettled task. It reads no tasks.
struct type_health_request {
  static constexpr bool only_reads = true;
  consistency level = consistency::current;
  /// Asks for `type_health_reply::owed` too: of this workflow, or of all tasks if the id is nil. Since 0.8.0.
  std::optional<task_id> owed_by{};
  bool with_stalls = false; ///< asks for `type_health_reply::stalled` too, which only a leader knows
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, type_health_request& x) {
  return in_envelope(f, {3, 1}, x.level, x.owed_by, x.with_stalls);
}

struct type_health {
  std::string task_type;
  uint64_t held = 0;            ///< tasks that are held now
  uint32_t recent_failures = 0; ///< failed or held, of the newest `recent_outcomes`; the maximum over the partitions
  std::optional<timestamp> failed_at{};       ///< the newest of those failures
  std::optional<timestamp> undo_skipped_at{}; ///< when a rollback last skipped an undo
  task_id undo_skipped_in{};                  ///< the task of that step
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, type_health& x) {
  return f(x.task_type, x.held, x.recent_failures, x.failed_at, x.undo_skipped_at, x.undo_skipped_in);
}

/// The newest task of a type that came to rest with something unsettled; see `messages/settlement.hpp`.
struct unsettled_task {
  task_id id;
  timestamp time;
  std::string reason{}; ///< of a restore that is owed or should be checked
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unsettled_task& x) {
  return in_envelope(f, {2, 1}, x.id, x.time, x.reason);
}

/// A restore or a compensation that a task owes, or a restore that has run and should be checked.
struct open_undo {
  task_id task;
  std::string name{}; ///< of the task
  std::string task_type{};
  task_id workflow{}; ///< nil: none
  bool is_compensation = false;
  std::string node{}; ///< empty: on no particular node
  std::string reason{};
  std::optional<timestamp> restored_at{}; ///< none: it is owed
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, open_undo& x) {
  return in_envelope(f, {}, x.task, x.name, x.task_type, x.workflow, x.is_compensation, x.node, x.reason,
                     x.restored_at);
}

/// For how long a task counts as unsettled if it owes no restore or compensation.
inline constexpr std::chrono::hours unsettled_counts_for{1};

inline constexpr size_t max_unsettled_workflows = 100;
inline constexpr size_t max_unsettled_nodes = 20;
inline constexpr size_t max_listed_undos = 10'000;

/// A workflow with at least one `open_undo`.
struct unsettled_workflow {
  open_undo first;                  ///< an owed one, if there is any
  uint64_t owed = 0;                ///< the number of its owed undos
  std::vector<std::string> nodes{}; ///< of its open undos; at most `max_unsettled_nodes`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unsettled_workflow& x) {
  return in_envelope(f, {}, x.first, x.owed, x.nodes);
}

/// Runnable tasks of one type and placement that no worker fits.
struct stalled_tasks {
  std::string task_type;
  std::map<std::string, std::string> labels{}; ///< of their placement
  task_id task{};                              ///< the one that has been without a worker for the longest time
  milliseconds duration{0};                    ///< that time
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stalled_tasks& x) {
  return in_envelope(f, {}, x.task_type, x.labels, x.task, x.duration);
}

/// For how long a handler may run on after a timeout or a cancel before its attempt is an `overdue_attempt`.
inline constexpr std::chrono::minutes overdue_after{1};
inline constexpr size_t max_overdue_attempts = 100;

/// An attempt that keeps exclusive names only because its worker's handler has not stopped.
struct overdue_attempt {
  task_id task;
  std::string task_type{};
  std::string worker{}; ///< its id
  std::string lock{};   ///< the first of the names
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, overdue_attempt& x) {
  return in_envelope(f, {}, x.task, x.task_type, x.worker, x.lock);
}

struct type_health_reply {
  std::vector<type_health> types;                    ///< by name
  std::map<std::string, unsettled_task> unsettled{}; ///< by type, each of which is in `types`
  std::vector<unsettled_workflow> workflows{};       ///< at most `max_unsettled_workflows`, with the lowest ids
  uint64_t more_workflows = 0;                       ///< that are not in `workflows`
  std::vector<open_undo> owed{};                     ///< if requested; at most `max_listed_undos` of each partition
  uint64_t more_owed = 0;                            ///< that are not in `owed`
  std::vector<stalled_tasks> stalled{};              ///< if requested
  uint64_t awaiting_approval = 0;                    ///< tasks that wait at an approval gate
  std::vector<overdue_attempt> overdue{};            ///< at most `max_overdue_attempts` of each partition
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, type_health_reply& x) {
  return in_envelope(f, {4, 1}, x.types, x.unsettled, x.workflows, x.more_workflows, x.owed, x.more_owed, x.stalled,
                     x.awaiting_approval, x.overdue);
}

/// Adds the types of another partition.
void add_type_health(type_health_reply& all, type_health_reply&& one);

} // namespace overwatch
