#pragma once

#include "runtime/cli/render/console.hpp"
#include "runtime/cli/client/rest_client.hpp"

#include <string>

namespace overwatch::cli {

/// Prints a task's durable steps and its rollback task; of many steps, the first and the last ones. Prints nothing if
/// the task has none or the node does not know steps, and a warning if they cannot be read.
void print_steps(const console& console, const rest_client& client, const std::string& id);

} // namespace overwatch::cli
