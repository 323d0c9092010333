#pragma once

#include "messages/requests.hpp"

#include <array>
#include <cstdint>
#include <string_view>

/// Held tasks. A held task has failed, but has not ended: it is `pending`, keeps its steps and signals, and starts no
/// undo. A retry resumes it under the same id, and a cancel ends it.
namespace overwatch {

/// What happens when the last attempt ends with a retryable failure, a timeout, or as poison.
enum class exhaustion_policy : uint8_t { fail, hold };
inline constexpr std::array<std::string_view, 2> exhaustion_policy_names{"fail", "hold"};
inline std::string_view name_of(exhaustion_policy x) { return exhaustion_policy_names.at(static_cast<size_t>(x)); }

/// Clients set it; without it, the policy is `fail`, but an entity that would lose its state is held after any failure.
inline constexpr further_field<exhaustion_policy> on_exhausted{80};

/// Set while the task is held. Only the state machine sets it.
inline constexpr further_field<bool> held_task{81};

inline bool holds_when_exhausted(const task_spec& x) { return x.further.get(on_exhausted) == exhaustion_policy::hold; }
inline bool is_held(const task_spec& x) { return x.further.get(held_task).has_value(); }

/// Restricts a filter to held tasks. Like any extension field, the condition travels in `context`.
void select_held(task_filter& x);
bool selects_held(const task_filter& x);

/// When a failed or held task failed.
timestamp failure_time(const task_spec& spec, const task_state& state);

} // namespace overwatch
