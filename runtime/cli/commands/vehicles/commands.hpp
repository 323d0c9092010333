#pragma once

#include "runtime/cli/client/command.hpp"

/// The commands of the group `overwatch vehicles`; `play`, `record` and `decode` have headers of their own.
namespace overwatch::cli {

void add_diagnose_command(CLI::App* group, command_context& context);
void add_live_command(CLI::App* group, command_context& context);
void add_clear_command(CLI::App* group, command_context& context);
void add_raw_command(CLI::App* group, command_context& context);

} // namespace overwatch::cli
