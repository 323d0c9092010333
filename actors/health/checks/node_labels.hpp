#pragma once

#include "messages/monitor.hpp"

#include <map>
#include <string>

/// Monitors that run on every node with given labels.
namespace overwatch {

using label_map = std::map<std::string, std::string>;

/// True if the monitor has the option `node-labels`.
bool has_node_labels(const monitor_definition& x);

/// The labels in that option; empty if it is missing or invalid.
label_map node_labels_of(const monitor_definition& x);

/// Validates that option, and that the monitor's other fields allow it.
failure check_node_labels(const monitor_definition& x);

/// True if `wanted` is not empty and the node has all of them.
bool matches_labels(const label_map& wanted, const label_map& of_node);

} // namespace overwatch
