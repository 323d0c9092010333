#pragma once

#include "actors/scheduling/attempts.hpp"
#include "actors/scheduling/start_turns.hpp"
#include "actors/state/command.hpp"

#include <unordered_map>
#include <vector>

namespace overwatch {

/// Each group of a limit offers tasks for all of its capacity, so a log entry can propose more starts than the limit
/// admits, and the first ones win. This class puts them in order, by the rule of `contenders`.
class limit_races {
public:
  /// A proposed start of a task with limits.
  struct entrant {
    size_t position = 0; ///< of its command
    const std::string* task_type = nullptr;
    ready_queue_id queue;
    ready_key task;
    double risen = 0;

    start_candidate candidate() const { return {*task_type, queue, task}; }
  };

  limit_races(start_turns& turns, const attempts& running) : turns_{turns}, running_{running} {}

  /// `all` is sorted by position. `settle` must follow for each of them.
  void put_in_order(const std::vector<entrant>& all, command_batch& entry, timestamp now);
  void settle(const task_id& id, bool started);

  /// The clock was corrected.
  void forget_times() { shares_.clear(); }

private:
  using entrants = std::vector<const entrant*>;

  struct proposed_share {
    uint64_t limit = 0;
    priority importance = priority::normal;
    passed_priorities passed;
    timestamp time;
  };

  void sort_by_turn(entrants& all, const ready_limit& limit);
  entrants merge_priorities(const entrants& sorted, const ready_limit& limit, timestamp now);
  priority_counts holders_of(const ready_limit& limit) const;

  start_turns& turns_;
  const attempts& running_;
  std::unordered_map<uint64_t, aged_share> shares_; // of the limits under which aged work has competed
  std::unordered_multimap<task_id, proposed_share> proposed_;
};

} // namespace overwatch
