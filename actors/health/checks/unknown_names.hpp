#pragma once

#include "messages/monitor.hpp"

#include <set>

namespace overwatch {

/// Says in the resources of a monitor what its definition names and nothing knows: a node that never reported (`nodes`
/// did), and metrics that have limits and were not found. Both may come yet, so neither is an error.
void say_what_is_unknown(monitor_record& x, const std::set<std::string>& nodes);

} // namespace overwatch
