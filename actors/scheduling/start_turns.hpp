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

/// Remembers when each tenant last started, by priority. A start counts only against the tenant's tasks that compete
/// with it, or a busy tenant would never get its turn on other workers. A start that is refused does not count.
///
/// The tasks of a contested queue have turns of their own: other tenants wait behind them under a limit, so they must
/// not wait for their tenant's older tasks.
///
/// This is in memory and bounded. After a leader change, the tenants begin in the order of their oldest tasks.
class start_turns {
public:
  explicit start_turns(const fleet& nodes) : nodes_{nodes} {}

  /// The task's turn for a slot. A tenant that has had no start waits since the first of its tasks that is seen here.
  turn_time turn_for_slot(const start_candidate& x);

  /// Its turn for the capacity of a limit.
  turn_time turn_for_limit(const start_candidate& x, uint64_t limit);

  /// Its turn among its tenant's types, on workers with a `concurrency`.
  turn_time turn_of_type(const start_candidate& x) const;

  /// The start is being proposed, and `settle` must follow. Returns its time. It uses the turn of the tenant's tasks
  /// that have arrived since `oldest_arrival`.
  turn_time count(const start_candidate& x, const fleet::pool& on, uint64_t oldest_arrival, uint64_t newest_arrival);

  /// The start also counts under a limit for which other queues compete. Call it after `count`.
  void count_for_limit(const start_candidate& x, uint64_t limit);
  void settle(const task_id& id, bool started);

  /// The time of the last start that was counted.
  turn_time last() const { return last_; }

  void forget(const fleet::pool& x);

private:
  // A tenant's last start on a pool, in a contested queue or under a limit.
  struct last_start {
    uint64_t scope = 0;
    const fleet::pool* pool = nullptr;
    bool took_resources = false;
    uint64_t task_arrival = 0;
    turn_time proposed{};
    turn_time applied{};
  };

  struct tenant {
    turn_time since{};                // its turn where it has no last start
    std::vector<last_start> starts{}; // the newest is last

    last_start* find(uint64_t scope);
  };

  struct proposed_start {
    uint64_t tenant = 0;
    turn_time time{};
    std::vector<uint64_t> scopes{};
    uint64_t task_arrival = 0;
  };

  tenant& find_or_add(const start_candidate& x);
  last_start& note(const start_candidate& x, proposed_start& start, uint64_t scope);

  const fleet& nodes_;
  std::unordered_map<uint64_t, tenant> tenants_;        // by a hash with the priority
  std::unordered_map<uint64_t, turn_time> type_starts_; // by a hash of the tenant, the priority and the type
  std::unordered_map<task_id, proposed_start> proposed_;
  turn_time forgotten_until_;
  turn_time last_;
};

/// A hash of the type and the queue.
uint64_t queue_hash_of(const std::string& task_type, const ready_queue_id& x);

} // namespace overwatch
