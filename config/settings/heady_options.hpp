#pragma once

#include "config/settings/options.hpp"

#include <vector>

namespace overwatch {

/// What Heady's clients bring along, and the limits of the machine, which they know by variables of their own.
std::vector<option> heady_client_options();

} // namespace overwatch
