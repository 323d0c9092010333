#pragma once

#include "messages/settlement.hpp"
#include "messages/task.hpp"

#include <chrono>
#include <string>
#include <vector>

/// What the state machine notes about a task with a user's exclusive name, since `kept_arrival_format`. See
/// `messages/exclusive_names.hpp` for the fields that attempts see.
namespace overwatch {

/// The `queued_at` with which the task arrived, if it has kept its names since an attempt. It is the task's position at
/// its limits, its gates and its paused tenant. The wait for a slot goes by `queued_at`, which begins anew after a
/// backoff. A rollback task can inherit the field.
inline constexpr further_field<timestamp> kept_arrival{250};

/// Beside `resumes_locks`, in `partition_context::steady_now`. Until then the retry precedes all priorities at its
/// locks, and afterwards only its own and the lower ones.
inline constexpr further_field<timestamp> precedes_all_until{251};

/// For so long after its backoff. It covers the usual wait for a slot, and a worker's reconnection.
inline constexpr std::chrono::seconds retry_precedence{5};

/// Of a task that waits to start: the reasons of its exclusive names that only its descendants keep, for their
/// backoffs. It does not queue for them.
inline constexpr further_field<std::vector<std::string>> borrowed_names{252};

/// Of a running task whose handler has ignored its stop: the attempt no longer holds its concurrency keys.
inline constexpr further_field<bool> has_lost_keys{253};

/// Nothing while the task keeps its locks, because it has no position to defend then.
inline std::optional<timestamp> kept_arrival_of(const task_spec& x) {
  return x.further.get(has_kept_locks) ? std::nullopt : x.further.get(kept_arrival);
}

} // namespace overwatch
