#pragma once

#include "actors/scheduling/attempts.hpp"
#include "actors/scheduling/start_turns.hpp"
#include "actors/state/log/command.hpp"

#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace overwatch {

/// Each group of a limit offers tasks for all of its capacity and for each of its tenants, so a log entry can propose
/// more starts than the limit admits, and the first ones win. This class puts them in order, by the rule of
/// `contenders`.
class limit_races {
public:
  /// A proposed start of a task with limits.
  struct entrant {
    size_t position = 0; ///< of its command
    const std::string* task_type = nullptr;
    ready_queue_id queue;
    ready_key task;
    double risen = 0;
    passed_priorities passed{}; ///< that it has passed already, by getting the slot

    start_candidate candidate() const { return {*task_type, queue, task}; }
  };

  limit_races(start_turns& turns, const attempts& running) : turns_{turns}, running_{running} {}

  /// Whether aged work may take the next capacity of the limit although `higher` waits for it.
  bool lets_aged_pass(const ready_limit& limit, priority higher, timestamp now) {
    return share_of(limit).may_pass(higher, now);
  }

  /// Ends the choice for one entry. `all` is sorted by position. `settle` must follow for each of them.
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
  const aged_share& share_of(const ready_limit& limit);

  start_turns& turns_;
  const attempts& running_;
  std::unordered_map<uint64_t, aged_share> shares_; // of the limits under which aged work has competed
  std::unordered_set<uint64_t> counted_;            // the shares whose `held` has been counted for this entry
  std::unordered_multimap<task_id, proposed_share> proposed_;
};

} // namespace overwatch
