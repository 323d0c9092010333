#pragma once

#include <map>
#include <optional>
#include <string>

namespace overwatch {

/// A machine's values, by the names in `health_metric_names`.
using node_load = std::map<std::string, double>;

/// The other reachable nodes. None: the node has not reported yet. Empty: its release does not report its load.
using node_loads = std::map<std::string, std::optional<node_load>>;

/// A `watch_report` carries the load as a resource of this monitor. No monitor can have this name, so managers of the
/// previous release ignore it.
inline constexpr const char* node_load_monitor = "/load";

} // namespace overwatch
