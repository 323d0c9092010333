#pragma once

#include "actors/scheduling/ready_queue.hpp"

#include <unordered_map>
#include <vector>

namespace overwatch {

/// Chooses between the first tasks of queues that compete for workers, nodes or limits: of different priorities, types
/// or constraint classes.
///
/// - A lower priority competes with a higher one once ageing has raised it as far. The higher one then lets one start
///   pass, and takes the next. This applies at each level, so four levels get 1/2, 1/4, 1/8 and 1/8 of the starts.
/// - Within a priority, the tenant whose last start is oldest goes first, and within a tenant the oldest task.
///
/// A start that the state machine refuses is no turn. Otherwise, of two tasks that are proposed together for the last
/// capacity of a limit, the same one would always be first. A new leader begins without history, which costs one turn.
class start_turns {
public:
  using contenders = std::vector<const ready_queue::candidate*>;

  /// The position of the task that starts next. `all` must not be empty.
  size_t choose(const contenders& all);

  /// The start of `all[chosen]` is being proposed. `settle` must follow.
  void count(const contenders& all, size_t chosen);
  void settle(const task_id& id, bool started);

private:
  // The number of a start.
  struct mark {
    uint64_t proposed = 0;
    uint64_t applied = 0;
  };

  struct proposed_start {
    uint64_t number = 0;
    std::vector<uint64_t> marks;
  };

  bool goes_before(const ready_queue::candidate& x, const ready_queue::candidate& y);
  bool was_passed(const ready_queue::candidate& x) const;

  // By a hash: when a tenant last started, when a queue last started, and when a lower priority last passed a queue.
  std::unordered_map<uint64_t, mark> marks_;
  std::unordered_map<task_id, proposed_start> proposed_;
  uint64_t starts_ = 0;
};

} // namespace overwatch
