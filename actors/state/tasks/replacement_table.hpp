#pragma once

#include "actors/state/log/stored_table.hpp"
#include "messages/replacement.hpp"

namespace overwatch {

/// Tasks that replaced each other before any of them had started.
struct replacement_chain {
  task_id newest;
  task_id last_awaited; ///< the head of a list of replaced tasks that have watchers; nil: none
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, replacement_chain& x) {
  return f(x.newest, x.last_awaited);
}

/// Finds the newest task of a chain of replacements, and the replaced tasks whose watchers wait for that one. Watchers
/// stay with the task that they named, so a replacement costs the same however many there are.
class replacement_table {
public:
  explicit replacement_table(partition_context& context);

  /// The task that continues a replaced one, skipping those between.
  task_id next_of(const task_spec& replaced) const;

  /// Makes `next` the newest of the chain of `replaced`.
  void extend(const task_spec& replaced, task_spec& next);

  /// The watchers of the replaced task wait for the end of `newest`. Idempotent.
  void defer(const task_id& replaced, const task_spec& newest);

  /// Removes and returns what was deferred to the chain of a task that has ended, unless the chain goes on.
  std::vector<task_id> take_deferred(const task_spec& ended);

  /// The task is being deleted.
  void forget(const task_spec& x);

private:
  stored_table<replacement_chain> chains_; // by the first task
  stored_table<task_id> awaited_;          // the next element of a chain's list
};

} // namespace overwatch
