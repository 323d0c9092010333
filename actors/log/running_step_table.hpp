#pragma once

#include "actors/state/machine/partition_state.hpp"

#include <map>
#include <vector>

namespace overwatch {

/// The steps that workers report as running, so that a step which hangs can be seen although it has no record yet.
///
/// Only in the leader's memory: a report is valid for `step_limits::running_report`, and its renewal also informs a new
/// leader. It has at most `step_limits::reported_names` steps of each task that was recently running. Not thread-safe.
class running_step_table {
public:
  /// Every write of the request is a `step_operation::running`. Fails as a write of that attempt would.
  failure report(const write_steps_request& x, const partition_state& state, timestamp now);

  /// Sets the task's `running_steps`, if it has any.
  void add_to(task_record& task, const partition_state& state, timestamp now) const;

private:
  struct entry {
    running_step step;
    uint32_t attempt = 0;
    timestamp reported_at;
  };

  static bool is_valid(const entry& x, timestamp now);
  static bool is_running(const entry& x, const task_id& id, uint32_t attempt, const partition_state& state);
  void forget_invalid(timestamp now);

  std::map<task_id, std::vector<entry>> tasks_; // the oldest step first
  timestamp swept_at_;
};

} // namespace overwatch
