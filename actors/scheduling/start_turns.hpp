#pragma once

#include "actors/scheduling/fleet.hpp"

#include <unordered_map>
#include <vector>

namespace overwatch {

/// A task of a ready queue whose start is being decided.
struct start_candidate {
  const std::string& task_type;
  const ready_queue_id& queue;
  const ready_key& task;
};

/// Remembers when each tenant last started, by priority, on each `fleet::capacity_id` and under each limit. A start
/// counts only against the tenant's tasks that compete with it, or a busy tenant would never get its turn on other
/// workers. A start that is refused does not count.
///
/// Contested tasks use their tenant's turns too. Other tenants wait behind them under a limit, so they get every second
/// turn even if the tenant has older tasks.
///
/// This is in memory and bounded. The oldest starts are forgotten first, and then count against nothing. After a leader
/// change, the tenants begin in the order of their oldest tasks.
class start_turns {
public:
  explicit start_turns(const fleet& nodes) : nodes_{nodes} {}

  /// The task's turn for a slot. A tenant that has had no start waits since the first of its tasks that is seen here.
  turn_time turn_for_slot(const start_candidate& x);

  /// Its turn for the capacity of a limit.
  turn_time turn_for_limit(const start_candidate& x, uint64_t limit);

  /// True if it is contested, and its tenant's last start under the limit was not.
  bool goes_early_under(const start_candidate& x, uint64_t limit) const;

  /// Its turn among its tenant's types, on workers with a `concurrency`.
  turn_time turn_of_type(const start_candidate& x) const;

  /// The start is being proposed, and `settle` must follow. Returns its time. It uses the turn of the tenant's tasks
  /// that have arrived since `oldest_arrival`.
  turn_time count(const start_candidate& x, const fleet::pool& on, uint64_t oldest_arrival, uint64_t newest_arrival);

  /// The start also counts under a limit for which other queues compete. Call it after `count`, in the order of
  /// the race, which becomes that of the turns.
  void count_for_limit(const start_candidate& x, uint64_t limit);
  void settle(const task_id& id, bool started);

  /// It remembers at least this many entries, and at most twice as many.
  static constexpr size_t least_remembered = 100'000;

private:
  struct noted_start {
    turn_time time{};
    uint64_t type = 0; // a hash
    uint64_t task_arrival = 0;
    bool was_contested = false;
  };

  struct last_start {
    noted_start proposed{};
    noted_start applied{};
  };

  struct proposed_start {
    noted_start what{};
    uint64_t task_arrival = 0; // of the task itself, which is what counts under a limit
    std::vector<uint64_t> keys{};
    size_t capacities = 0; // the first `keys`; the others are those of limits
  };

  using table = std::unordered_map<uint64_t, last_start>; // by a hash of the tenant, the priority and a scope

  const last_start* find(uint64_t key) const;
  last_start& edit(uint64_t key);
  turn_time waits_since(const start_candidate& x);

  const fleet& nodes_;
  table recent_;
  table older_; // dropped as a whole when `recent_` is full
  std::unordered_map<task_id, proposed_start> proposed_;
  std::vector<fleet::capacity_id> capacities_; // saves allocations
  turn_time last_;
};

/// A hash of the type and the queue.
uint64_t queue_hash_of(const std::string& task_type, const ready_queue_id& x);

} // namespace overwatch
