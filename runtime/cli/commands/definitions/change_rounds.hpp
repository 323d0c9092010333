#pragma once

#include "runtime/cli/commands/definitions/apply_plan.hpp"

#include <vector>

namespace overwatch::cli {

/// Indices into a plan's changes, ascending. These changes may be sent, and reverted, in any order.
using change_round = std::vector<size_t>;

/// Groups the changes of a plan so that sending round after round has the same effect as sending them one by one.
std::vector<change_round> rounds_of(const std::vector<definition_change>& changes);

} // namespace overwatch::cli
