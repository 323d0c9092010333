#pragma once

#include "runtime/cli/commands/definitions/apply_plan.hpp"
#include "runtime/cli/commands/definitions/node_definitions.hpp"

namespace overwatch::cli {

/// Adds an error to the plan for each gate that would be required but not declared afterwards. The node validates each
/// definition alone, so only the whole plan shows that. Throws `command_failure` if the node cannot be asked.
void check_gate_relations(const concurrent_client& client, const node_definitions& node, apply_plan& plan);

} // namespace overwatch::cli
