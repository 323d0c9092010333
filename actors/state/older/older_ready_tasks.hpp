#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "actors/state/values/keys.hpp"

#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Finds ready tasks that an earlier format has left in a state which today's rules must convert.
///
/// It reads every queued task once, at most one slice in a log entry. Its position is part of the replicated state.
class older_ready_tasks {
public:
  static constexpr size_t tasks_per_entry = 1'000;

  struct search {
    keys::limit_table table; ///< holds the position, so each search needs its own
    bool (*is_wanted)(const task_entry&);
    bool is_reverse; ///< the slices go from the greatest ids of a type to the smallest
  };

  older_ready_tasks(partition_context& context, const task_table& tasks, search x);

  void begin() { next_.emplace(); }
  bool has_work_left() const { return next_.has_value(); }
  bool is_at_first_slice() const { return next_ && next_->empty(); }

  /// The wanted ready tasks in the next slice, oldest first.
  std::vector<task_id> take_slice();

private:
  std::string position_key() const;

  partition_context& context_;
  const task_table& tasks_;
  search search_;
  std::optional<std::string> next_; // the bound of the keys that are left; empty: all are
};

} // namespace overwatch
