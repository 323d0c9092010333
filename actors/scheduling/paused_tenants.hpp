#pragma once

#include "actors/scheduling/ready_queue.hpp"

#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// Finds the tasks of paused tenants in the ready queue, so that the state machine parks them without waiting for a
/// free slot. Only the state machine enforces the pause: it refuses the start of a task that has not been found.
class paused_tenants {
public:
  void set(const std::string& fairness_key, bool paused);
  bool has(const std::string& fairness_key) const { return keys_.contains(fairness_key); }

  /// The task may have entered the ready queue.
  void note(const task_spec& x) { has_ready_tasks_ = has_ready_tasks_ || has(x.fairness_key); }

  /// Takes at most `limit` of their tasks out of `ready`.
  std::vector<ready_key> take_from(ready_queue& ready, size_t limit);

private:
  std::set<std::string> keys_;
  bool has_ready_tasks_ = false;
};

} // namespace overwatch
