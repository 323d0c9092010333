#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// `overwatch vehicles play`: needs no node.
void add_play_command(CLI::App* group, command_context& context);

} // namespace overwatch::cli
