#pragma once

#include "messages/flow_control.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch::test {

/// The scheduling rule as plain functions over all tasks. It shares only the accessors of task fields with the
/// scheduler, and knows nothing of windows, parking or turns.
struct scheduling_model {
  struct task {
    task_spec spec;
    task_state state;                         ///< only its status, backoff, and times of queueing and starting count
    bool moved = false;                       ///< a patch, a replacement or a pause of its tenant changed its position
    std::optional<timestamp> arrival{};       ///< with an exclusive name, a failure does not change it
    std::optional<timestamp> backoff_ended{}; ///< of a retry with an exclusive name that has yet to start
  };

  struct worker {
    std::string node;
    std::string task_type;
    std::string subsystem; ///< empty: all
    std::map<std::string, std::string> labels;
    uint32_t slots = 1;
    uint32_t prefetch = 0;
    uint64_t memory_mb = 0;
    std::optional<task_id> reserved_for;
    std::set<task_id> running;
    std::string version;
    bool is_retired = false;
    bool is_drained = false;
  };

  struct departure {
    worker who;
    timestamp time;
  };

  /// For so long after a departure or an election, a task without a worker can keep its position at its locks.
  static constexpr milliseconds patience{30'000};

  /// For so long after its backoff, a retry is in front of the higher priorities of its locks too.
  static constexpr milliseconds precedence{5'000};

  struct changed_limit {
    uint32_t limit = 0; ///< of a concurrency key; 0: the tasks' own
    bool paused = false;
    timestamp held_until;
  };

  /// Why the task's conditions do not hold; empty if they do. A rate may be a little late, so times within `margin` of
  /// an edge count against the task. A negative margin counts them for it.
  std::string obstacle(const task& x, milliseconds margin) const;

  /// False if the task steps aside at the lock `shared`, for a reason that the manual lists. See `in_front_of`.
  bool can_run(const task& y, const std::string& shared, bool in_doubt) const;

  /// The name of an older task that is in front of this one at a lock; empty if there is none. With `in_doubt`, one
  /// without a worker also counts after an election, or after any worker of its type has left.
  std::string in_front_of(const task& x, bool in_doubt) const;

  /// Whether the worker may run the task, and has room for it.
  bool fits(const task& x, const worker& on) const;

  /// A sentence about a task that should have started; empty if there is none.
  std::string stalled() const;

  /// Whether the rule puts `x` in front of `y` when both can run on the same worker. It promises no order between a
  /// tenant's types, sizes or placements; for locks, see `in_front_of`.
  bool goes_before(const task& x, const task& y) const;

  bool is_contested(const task& x) const;

  /// The priority to which the task has risen; smaller is higher.
  double risen_priority(const task& x) const;

  timestamp now;
  timestamp elected; ///< of the last restart
  std::vector<departure> departures;
  milliseconds ageing_step{0};
  std::map<task_id, task> tasks;
  std::map<std::string, worker> workers; ///< by node
  std::set<std::string> closed_gates;
  std::set<std::string> paused_tenants;
  std::map<std::string, changed_limit> changed;         ///< by `KIND:KEY`
  std::map<std::string, std::vector<timestamp>> starts; ///< by rate key
};

/// True if a limit, a snapshot scope or a gate may take the task out of the ready queue.
bool can_be_parked(const task_spec& x);

/// True if the tasks fit the same workers.
bool has_same_class(const task_spec& x, const task_spec& y);

/// The first and the last seed of a simulation: 1 to one of the arguments, or OVERWATCH_SCHEDULING_SEEDS.
std::pair<uint64_t, uint64_t> scheduling_seeds(uint64_t usual, uint64_t exhaustive);

} // namespace overwatch::test
