#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>

namespace overwatch::cli {

/// Blocks until stopping the drained node would interrupt no task, and shows the progress on standard error. Attempts
/// of attached workers outlive a node, so they do not count. Throws `command_failure`
/// if a request fails, or the user interrupts it.
void wait_until_drained(const command_context& context, const std::string& node);

} // namespace overwatch::cli
