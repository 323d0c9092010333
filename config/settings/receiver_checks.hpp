#pragma once

#include "config/settings/checks.hpp"

#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// The checks of `check_receivers` for one managed receiver. The findings have bare option names, and do not suggest
/// options that take a path. `commands` has the names of the node's commands.
std::vector<check_finding> check_managed_receiver(const receiver_settings& receiver,
                                                  const std::set<std::string>& commands);

} // namespace overwatch
