#pragma once

#include "messages/task.hpp"

#include <optional>
#include <string>

/// The one decision about a task whose attempt did not succeed. Pools, edge nodes, drains and recovery report facts.
/// The scheduler, an edge node for its own tasks, and `refound` pass them to `decide_attempt`. Pure and thread-safe.
namespace overwatch {

/// Set on a task that must not begin again after an interruption, on either kind of node.
inline constexpr further_field<bool> starts_once{85};

/// The task's policy. A command with one attempt that is placed on an edge node by name has it without the field.
bool begins_at_most_once(const task_spec& x, bool on_edge);

struct attempt_facts {
  violation kind = violation::lost;
  std::string message;
  bool excused = false;         ///< the task is not at fault: a stop, drain, release, suspension or recovery ended it
  bool may_have_begun = true;   ///< false only if its handler was certainly not called
  bool on_edge = false;         ///< the attempt was on an edge node
  bool retryable = true;        ///< false: the handler ruled out another attempt
  bool rollback_failed = false; ///< another attempt would begin on what this one left
};

struct attempt_verdict {
  enum class action : uint8_t {
    requeue, ///< nothing counts against the task
    retry,   ///< at `retry_at`; it counts as lost or failed
    fail,
  };

  action next = action::fail;
  task_error error;
  std::optional<timestamp> retry_at{}; ///< only with `retry`
};

/// `state` is from before the attempt ended. `max_lost` and `random` are those of `decide_retry`.
attempt_verdict decide_attempt(const task_spec& spec, const task_state& state, const attempt_facts& facts,
                               timestamp now, uint32_t max_lost, double random);

} // namespace overwatch
