#pragma once

#include "messages/schedule.hpp"

#include <vector>

namespace overwatch {

/// A schedule's newest runs stay in its history, and retention does not delete their tasks.
inline constexpr size_t kept_schedule_runs = 30;

/// The tasks of those runs, newest first.
inline std::vector<task_id> kept_runs(const schedule_record& x) {
  std::vector<task_id> result;
  for (const auto& slot : x.history)
    if (!slot.task.is_nil() && result.size() < kept_schedule_runs)
      result.push_back(slot.task);
  return result;
}

} // namespace overwatch
