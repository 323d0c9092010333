#pragma once

#include "config/vehicles/pid_file.hpp"
#include "runtime/vehicles/protocol/session_conversation.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::vehicles {

struct custom_value {
  const custom_pid* pid = nullptr; ///< valid until the conversation's PIDs are replaced
  std::optional<double> number;
  std::string problem; ///< why there is no number
};

/// Reads the PIDs at these positions of `with.pids()`, and those that they refer to. Each distinct request is sent
/// once. Blocks.
std::vector<custom_value> read_custom_values(conversation& with, const std::vector<size_t>& wanted);

} // namespace overwatch::vehicles
