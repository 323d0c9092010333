#pragma once

#include "actors/state/tasks/task_table.hpp"
#include "messages/worker_versions.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace overwatch {

/// Sets, removes and counts the `pinned_version` of a partition's tasks.
///
/// A task has that field only while it still needs a worker: until it has ended and its rollback has come to rest. A
/// rollback task takes over the pin while it is unfinished. So the counts are the work that each version has left.
///
/// The pin is a part of the constraint class, so callers change it only while the task is in no queue, or move it.
class task_pins {
public:
  task_pins(partition_context& context, task_table& tasks);

  /// An attempt has stored a step with `step_write::pins`.
  void request(task_entry& x);

  /// The attempt has ended: pins the task if that was requested.
  void end_attempt(task_entry& x);

  void pin(task_entry& x, const std::string& version);

  /// Removes the pin and returns it.
  std::optional<std::string> take(task_entry& x);

  /// A child has completed, and is about to lose its pin.
  void remember(task_entry& child);

  /// The parent begins to undo its completed child.
  void restore(task_entry& child, const task_spec& parent);

  /// Call it for each new task. Only a rollback task may begin with a pin, so any other copy of a spec loses it.
  void adopt(task_entry& x);

  const std::map<std::string, uint64_t>& counts() const { return counts_; } ///< by version; none is 0

private:
  void count(const std::string& version, int step);

  partition_context& context_;
  task_table& tasks_;
  std::map<std::string, uint64_t> counts_;
};

} // namespace overwatch
