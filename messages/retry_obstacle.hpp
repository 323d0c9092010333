#pragma once

#include "messages/error_code.hpp"
#include "messages/retry.hpp"

#include <string_view>

/// Why the steps of a finished task prevent its retry, and which option of the retry overcomes that.
namespace overwatch {

/// The `failure::field` of a retry that would keep stale steps: `force` keeps them, and `fresh` repeats them.
inline constexpr std::string_view retry_needs_choice_field = "/force";

/// The `failure::field` of a retry that can only start over, because a rollback has stopped halfway.
inline constexpr std::string_view retry_needs_fresh_field = "/fresh";

/// Only in the reply to a `get_request` for a finished task with at most `step_limits::page_steps` steps: the failure
/// that its steps would cause in a retry without options. For a rollback task, the steps are those that it undoes.
inline constexpr further_field<failure> retry_obstacle{153};

/// Whether a `retry_obstacle` also prevents a retry with these options.
inline bool prevents(const failure& obstacle, const retry_options& options) {
  if (obstacle.field == retry_needs_choice_field)
    return !options.fresh && options.mode != retry_mode::force;
  return obstacle.field != retry_needs_fresh_field || !options.fresh;
}

} // namespace overwatch
