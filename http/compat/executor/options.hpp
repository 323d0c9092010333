#pragma once

#include <cstdint>
#include <string_view>

namespace overwatch {

/// What the Task Executor's clients leave to the server.
struct executor_options {
  uint32_t workers = 3;          ///< internal ones on each node, when they are started without a number
  uint32_t timeout_minutes = 30; ///< of a problem
  uint32_t max_steps = 30;       ///< likewise
  uint32_t max_lost = 3;         ///< workers lost in a row with which a problem fails
};

} // namespace overwatch

namespace overwatch::http::executor {

/// Of problems. Their payload is `{"problem_id", "parameters"}`.
inline constexpr std::string_view task_type = "problem";

/// Live settings: that the type is known; how many of them a node with a command solves at once. That one can only be
/// set where the type is known, and none is solved when it is cleared.
inline constexpr std::string_view type_setting = "task_types.problem";
inline constexpr std::string_view slots_setting = "slots.problem";

/// In the key-value space: how many internal workers a client wanted last; missing: as many as `executor.workers` says.
/// Below it, by node: with how many that one started last.
inline constexpr std::string_view internal_workers_key = "executor/internal-workers";

} // namespace overwatch::http::executor
