#pragma once

#include "actors/scheduling/captured_files.hpp"
#include "actors/scheduling/remote_parents.hpp"
#include "actors/scheduling/task_starts.hpp"
#include "actors/scheduling/waiting_tasks.hpp"
#include "messages/flow_control.hpp"

namespace overwatch {

/// What a scheduler goes by at this moment.
struct scheduler_view {
  const fleet& nodes;
  const waiting_tasks& waiting;
  const attempts& running;
  const captured_files& files;
  const remote_parents& parents;
  standstill still = standstill::none;
  timestamp now;
  std::chrono::steady_clock::time_point steady_now;
  std::vector<limit_record> limits{}; ///< of a task that is parked under a limit: one for each of `shared_limits_of`
  bool are_locks_closed = false;      ///< see `applied_entry`
  bool is_restored = false;           ///< see `restore_pause_setting`
};

/// Why a task does not run, or what it does. Reads what the scheduler decides by, and decides nothing itself.
why_reply explain(const task_record& record, const scheduler_view& by);

/// The log says of an attempt that waits in its pool that it runs; `waiting`: how many wait there.
why_reply explain_wait_in_pool(const task_record& task, uint32_t waiting);

} // namespace overwatch
