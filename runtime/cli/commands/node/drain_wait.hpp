#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>

namespace overwatch::cli {

/// Blocks until stopping the drained node would interrupt no task, and shows the progress on standard error. Attempts
/// of attached workers outlive a node, so they do not count. Throws `command_failure`
/// if a request fails, or the user interrupts it.
void wait_until_drained(const command_context& context, const std::string& node);

/// Reports whether it is safe to stop the drained server, as far as the quorum is concerned. `is_idle`: its tasks have
/// ended. It is silent for an edge node, and if the queried node does not evaluate that.
void report_stop_safety(const command_context& context, const std::string& node, bool is_idle);

} // namespace overwatch::cli
