#pragma once

#include "actors/health/checks/monitor_book.hpp"

#include <string>

namespace overwatch {

/// Monitors of one kind with the same target have the same key. So do all of one kind whose target is a pattern.
uint64_t target_key(const std::string& name, const monitor_definition& x);

/// The names of the monitors in `book` whose resources may have the same ids as those of `x`. They are few, unless the
/// target of `x` is a pattern.
std::vector<std::string> monitors_near(const monitor_book& book, const monitor_definition& x);

/// Returns `definition` as it is stored for the monitor `name`. If another monitor in `book` can report a resource with
/// the same id, the result has the option `resource-suffix`, so that each monitor keeps its own state and alerts. A
/// monitor keeps its ids for as long as its target stays the same.
monitor_definition with_resource_suffix(const monitor_book& book, const std::string& name,
                                        monitor_definition definition);

} // namespace overwatch
