#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>

namespace overwatch::cli {

/// Blocks until the drained node runs no task of its own, and shows the progress on standard error. Attempts of
/// attached workers do not count, because they outlive the node. Throws `command_failure` if a request fails,
/// or the user interrupts it.
void wait_until_drained(const command_context& context, const std::string& node);

} // namespace overwatch::cli
