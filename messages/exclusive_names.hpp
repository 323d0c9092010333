#pragma once

#include "messages/machine_tasks.hpp"
#include "messages/schedule_lock.hpp"
#include "messages/task.hpp"
#include "messages/vehicle.hpp"

#include <algorithm>
#include <string_view>

/// The exclusive names that a user gives a task outlast its attempts: it keeps them through a backoff, and while its
/// handler runs on after a stop. Concurrency keys do not, and neither do the names that the node adds.
namespace overwatch {

inline bool is_users_name(std::string_view name) {
  return !is_lock_of_schedule(name) && !is_queue_of_schedule(name) && name != maintenance_lock &&
         !name.starts_with(adapter_name_prefix);
}

inline bool has_users_name(const task_spec& x) { return std::ranges::any_of(x.resources.exclusive, is_users_name); }

/// Set by the state machine from a failed attempt of such a task to its next start. The task keeps its names while it
/// is `retrying`, and then precedes all other tasks of its locks, whatever their priority.
inline constexpr further_field<bool> resumes_locks{207};

/// Set by the state machine when such a task is cancelled while it runs.
inline constexpr further_field<timestamp> cancel_requested_at{208};

/// The message with which a pool gives up such an attempt of a live worker, whose handler has ignored a cancel or a
/// time limit. The scheduler takes over its lease, so the attempt goes on without a slot.
inline constexpr std::string_view handler_runs_on_message = "the handler did not stop and is still running";

} // namespace overwatch
