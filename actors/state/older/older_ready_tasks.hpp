#pragma once

#include "actors/state/tasks/task_table.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Finds the tasks with limits that were ready before `queue_format`. The queues of their limits do not know them, so
/// younger tasks would pass them.
///
/// It reads every queued task once, a slice in each log entry. Its position is part of the replicated state.
class older_ready_tasks {
public:
  static constexpr size_t tasks_per_entry = 1'000;

  older_ready_tasks(partition_context& context, const task_table& tasks);

  void begin() { next_.emplace(); }
  bool has_work_left() const { return next_.has_value(); }

  /// The ready tasks with limits in the next slice, oldest first. Some may have joined their limits already.
  std::vector<task_id> take_slice();

private:
  std::string position_key() const;

  partition_context& context_;
  const task_table& tasks_;
  std::optional<std::string> next_; // the argument of the next `task_table::queued_from`
};

} // namespace overwatch
