#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// Adds `import` to the command group `monitors`.
void add_monitor_import(CLI::App& monitors, command_context& context);

} // namespace overwatch::cli
