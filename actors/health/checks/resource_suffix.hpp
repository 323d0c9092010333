#pragma once

#include "actors/health/checks/monitor_book.hpp"

#include <string>

namespace overwatch {

/// Returns `definition` as it is stored for the monitor `name`. If another monitor in `book` can report a resource with
/// the same id, the result has the option `resource-suffix`, so that each monitor keeps its own state and alerts. A
/// monitor keeps its ids for as long as its target stays the same.
monitor_definition with_resource_suffix(const monitor_book& book, const std::string& name,
                                        monitor_definition definition);

} // namespace overwatch
