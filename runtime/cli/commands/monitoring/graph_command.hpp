#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// `overwatch monitors graph`: into the group `monitors`.
void add_monitor_graph(CLI::App& monitors, command_context& context);

} // namespace overwatch::cli
