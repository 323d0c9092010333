#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// `overwatch vehicles values`: the names of all that vehicles measure; needs no node.
void add_values_command(CLI::App* group, command_context& context);

} // namespace overwatch::cli
