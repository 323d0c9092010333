#pragma once

#include "runtime/cli/client/command.hpp"

namespace overwatch::cli {

/// `overwatch vehicles record`: needs no node.
void add_record_command(CLI::App* group, command_context& context);

} // namespace overwatch::cli
