#pragma once

#include "actors/state/steps/step_commands.hpp"
#include "actors/state/documents/output_table.hpp"
#include "actors/state/workflows/owed_undos.hpp"
#include "actors/state/documents/series_table.hpp"
#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/workflows/task_retries.hpp"
#include "actors/state/workflows/workflow_table.hpp"
#include "messages/control.hpp"
#include "messages/requests.hpp"

#include <caf/expected.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// The state machine of one partition. It applies the commands of the Raft log to its tables and coordinates them: the
/// end of a task, for example, releases its keys, its children and its workflow.
///
/// `apply` is a pure function of state and command: no clock, no randomness, no writing. Changes are gathered in memory
/// and written by `flush`. After a crash the log is applied again.
///
/// Owned by a replica; not thread-safe.
class partition_state {
public:
  /// Continues where `base` was written last. `base` must outlive it. `partitions`: of the cluster; tasks may depend on
  /// tasks of all of them.
  partition_state(const store_reader& base, partition_id partition, uint32_t partitions = 1);
  partition_state(const partition_state&) = delete; // the tables refer to each other
  partition_state& operator=(const partition_state&) = delete;

  /// Applies the entry at `index`, which must be the next one.
  applied_entry apply(const command_batch& batch, uint64_t index);

  /// True if the next entry continues work of the earlier ones; see `continue_command`.
  bool has_work_left() const { return admission_.has_work_left() || dependencies_.has_slices(); }

  uint64_t applied() const { return context_.totals.applied; }
  uint64_t epoch() const { return context_.totals.epoch; }
  uint32_t format() const { return context_.format; } ///< see `format.hpp`
  clock_record clock() const { return context_.clock(); }
  const std::map<std::string, std::string>& settings() const { return settings_; }
  const document_table& documents() const { return documents_; }
  const task_table& tasks() const { return tasks_; }
  const admission_control& admission() const { return admission_; }
  const dependency_graph& dependencies() const { return dependencies_; }
  const workflow_table& workflows() const { return workflows_; }
  const open_undos& undos() const { return undos_.open(); }
  std::optional<task_record> find(const task_id& id) const { return tasks_.find(id); }
  caf::expected<step_page> steps(const steps_request& x) const { return step_commands_.page(x); }
  caf::expected<values_reply> values(const values_request& x) const { return step_commands_.values(x); }
  std::optional<step_record> peek_step(const task_id& id, const std::string& name) const {
    return steps_.peek_run(id, name);
  }
  stats_reply stats() const;
  type_health_reply
  type_health(timestamp now = {},
              const std::optional<task_id>& owed_by = {}) const; ///< an owed undo counts as unsettled at `now`

  /// Without the workers, which only the scheduler knows.
  worker_versions_reply worker_versions() const;

  /// Takes out the tasks that an unfinished child or workflow, an owed undo, a retry or a unique key still needs.
  void exclude_needed(std::vector<task_id>& ids);

  /// Sets the task's `retry_obstacle`, if it has one. It changes no state.
  void add_retry_obstacle(task_record& task);

  /// What other partitions mirror of this one.
  control_state mirrored() const;

  /// Only for changes that are not replicated: progress, tasks that were read ahead, and indexes of older tasks.
  task_table& local_tasks() { return tasks_; }

  // -- writing ----------------------------------------------------------------

  /// An upper bound of the bytes that have changed since the last flush.
  size_t dirty_bytes() const { return context_.dirty_bytes; }
  bool dirty() const { return context_.dirty; }

  /// Whether most tasks that came since the last flush have not ended: what is written of them now need not be written
  /// again soon.
  bool fills_up() const;

  /// Appends everything that changed to `batch`. Until `flushed` is called with the returned number, what
  /// was appended stays readable here.
  uint64_t flush(write_batch& batch);

  /// The batch of flush `number` (and all before it) is in the store: forget what need not be in memory.
  void flushed(uint64_t number);

  /// Passes over an entry that is no command.
  void skip(uint64_t index);

  /// A hash over everything that replicas must agree on; reads the whole state. For tests: flush before.
  uint64_t digest() const;

private:
  std::vector<overdue_attempt> overdue_attempts(timestamp now) const;
  // -- time
  std::optional<clock_step> step_of(const command_batch& batch) const;
  void follow_clock(const command_batch& batch, applied_entry& out);

  // -- tasks
  failure begin_driven(task_entry& x, const std::string& driver, applied_entry& out);
  failure take_over(task_entry& x, const drive_command& how, applied_entry& out);
  command_result drive(const drive_command& x, applied_entry& out);
  void announce_edge_run(task_entry& x, applied_entry& out);
  void settle_ended(applied_entry& out);
  void settle_watchers(const dependency_graph::slice& x, applied_entry& out);
  void settle_replaced(const task_id& replaced, const task_entry& next, applied_entry& out);
  failure check_not_needed(const task_entry& x);
  void mirror(const mirrored_value& x, applied_entry& out);
  void cancel_members(const workflow_record& record, const std::string& reason, applied_entry& out);

  // -- commands. The template takes those without an overload: it looks up their task and passes them on.
  template <class Command>
  command_result run(const Command& x, applied_entry& out);
  command_result run(const violate_command& x, task_entry& task, applied_entry& out);
  command_result run(const park_command& x, task_entry& task, applied_entry& out);
  command_result run(const promote_command& x, task_entry& task, applied_entry& out);
  command_result run(const remove_command& x, task_entry& task, applied_entry& out);
  command_result run(const setting_command& x, applied_entry& out);
  command_result run(const change_limit_request& x, applied_entry& out);
  command_result run(const step_aside_command& x, applied_entry& out);
  command_result run(const continue_command& x, applied_entry& out);
  command_result run(const lead_command& x, applied_entry& out);
  command_result run(const put_command& x, applied_entry& out);
  command_result run(const patch_command& x, task_entry& task, applied_entry& out);
  command_result run(const run_now_request& x, task_entry& task, applied_entry& out);
  command_result run(const free_keys_command& x, task_entry& task, applied_entry& out);
  command_result run(const unpin_request& x, task_entry& task, applied_entry& out);
  command_result run(const approve_command& x, task_entry& task, applied_entry& out);
  command_result run(const retry_command& x, applied_entry& out);
  command_result run(const workflow_command& x, applied_entry& out);
  command_result run(const cancel_workflow_command& x, applied_entry& out);
  command_result run(const compensate_command& x, task_entry& step, applied_entry& out);
  command_result run(const forget_command& x, applied_entry& out);
  command_result run(const mirror_command& x, applied_entry& out);
  command_result run(const parents_ended_command& x, applied_entry& out);
  command_result run(const clock_command& x, applied_entry& out);
  command_result run(const move_times_command& x, task_entry& task, applied_entry& out);
  command_result run(const drive_command& x, applied_entry& out);
  command_result run(const import_command& x, applied_entry& out);
  command_result run(const output_command& x, applied_entry& out);
  command_result run(const series_command& x, applied_entry& out);

  partition_context context_;
  task_table tasks_{context_};
  submission_keys keys_{context_};
  admission_control admission_{context_, tasks_};
  dependency_graph dependencies_{context_, tasks_};
  workflow_table workflows_{context_, tasks_};
  document_table documents_{context_.base, context_.partition};
  output_table outputs_{context_};
  series_table series_{context_};
  step_table steps_{context_};
  task_lifecycle lifecycle_{context_, tasks_, keys_, admission_, dependencies_, documents_, steps_, outputs_};
  step_commands step_commands_{context_, tasks_, dependencies_, steps_, lifecycle_};
  task_retries retries_{context_, tasks_, keys_, dependencies_, workflows_, step_commands_, documents_};
  owed_undos undos_{context_, tasks_, admission_, workflows_, lifecycle_};
  std::map<std::string, std::string> settings_;
  uint64_t submitted_at_flush_ = 0; // of the totals
  uint64_t ended_at_flush_ = 0;
  uint64_t flush_number_ = 0;
};

/// A document as other partitions mirror it; nothing when it is not for them.
std::optional<mirrored_value> mirrored_of(document_kind kind, const std::string& name, const std::string* value);

} // namespace overwatch
