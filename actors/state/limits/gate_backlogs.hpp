#pragma once

#include "actors/state/log/stored_table.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace overwatch {

/// Counts the tasks that are parked at each gate, by line. The tasks of a line start in arrival order: they share a
/// lock and a priority, or have no lock and the same tenant, type, priority, constraints and limits.
///
/// It counts the tasks with a `gate_place`, so not those that an earlier format has parked.
class gate_backlogs {
public:
  explicit gate_backlogs(partition_context& context) : counts_{context, keys::prefix(context.partition, 'G')} {}

  void add(const std::string& gate, const task_spec& spec, priority importance);
  void remove(const std::string& gate, const task_spec& spec, priority importance);

  /// Whether a task of one of this task's lines is parked at the gate. That may be the task itself.
  bool has_line_of(const std::string& gate, const task_spec& spec);

private:
  struct count {
    uint64_t tasks = 0;

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, count& x) {
      return f(x.tasks);
    }
  };

  stored_table<count> counts_; // by gate and line; none is 0
};

} // namespace overwatch
