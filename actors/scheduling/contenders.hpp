#pragma once

#include "actors/scheduling/limit_races.hpp"

#include <array>
#include <functional>
#include <set>
#include <vector>

namespace overwatch {

/// The ready queues that compete for the free slots of one log entry, and the rule that chooses between them:
///
/// 1. The highest priority goes first, unless aged work may pass it (`aged_share`).
/// 2. Then the tenant that has waited longest goes (`start_turns`), with its oldest task. On a worker with a
///    `concurrency`, the tenant's types take turns.
///
/// Capacity only shrinks meanwhile, so a queue whose next task does not fit is dropped for good.
class contenders {
public:
  struct queue {
    const std::string* task_type = nullptr;
    const ready_queue::queues* of_type = nullptr;
    tenant_lanes* lanes = nullptr;
    double risen = 0; ///< see `ready_queue::risen`
    turn_time turn{}; ///< that of its next task; `add` sets it

    start_candidate next() const { return {*task_type, lanes->id(), *lanes->next()}; }
  };

  struct choice {
    queue from;
    uint64_t oldest_arrival = 0; ///< of the tenant's tasks that could have had the slot
    passed_priorities passed{};
    passed_priorities passed_under_limits{}; ///< those that wait for one of its limits, too
  };

  /// The pool that could take the task now, at least by prefetching it; null if there is none.
  using find_pool = std::function<fleet::pool*(const std::string& task_type, const ready_key&)>;

  contenders(fleet& nodes, start_turns& turns, limit_races& races, find_pool pool_for)
    : nodes_{nodes}, turns_{turns}, races_{races}, pool_for_{std::move(pool_for)} {}

  /// A queue without a task in memory counts only if it awaits a page. While it is added, only this class may change
  /// it.
  void add(queue x);

  /// Removes the queue whose task starts next. Add it again afterwards.
  std::optional<choice> take(timestamp now);

  /// How often it has looked at a queue.
  uint64_t examined() const { return examined_; }

private:
  struct by_turn {
    bool operator()(const queue& x, const queue& y) const;
  };
  using level = std::set<queue, by_turn>;

  template <class Predicate>
  level::iterator find(level& all, Predicate is_wanted);
  template <class Place>
  level::iterator find_first_of_tenant(level& all, level::iterator chosen, double needed_priority, Place place_of);
  std::optional<passed_priorities> pass_under_limits(const queue& aged, timestamp now);
  bool waits_for_its_type(const queue& x) const;
  turn_time turn_of_older_task(const level& all, const queue& x, const fleet::pool& on) const;
  bool may_start(const queue& x) const { return pool_for(x) != nullptr && !waits_for_its_type(x); }
  fleet::pool* pool_for(const queue& x) const { return pool_for_(*x.task_type, *x.lanes->next()); }

  fleet& nodes_;
  start_turns& turns_;
  limit_races& races_;
  find_pool pool_for_;
  mutable uint64_t examined_ = 0;
  std::array<level, priority_names.size()> levels_;
  std::vector<queue> awaiting_pages_;
};

} // namespace overwatch
