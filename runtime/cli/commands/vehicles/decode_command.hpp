#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// `overwatch vehicles decode`: needs no node.
void add_decode_command(CLI::App* group, command_context& context);

} // namespace overwatch::cli
