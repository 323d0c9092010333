#pragma once

#include "actors/health/checks/monitor_book.hpp"

#include <string>

/// What a monitor may ask for since 0.5.0. An older edge node would ignore it, or refuse it without an alert.
namespace overwatch {

/// Why an edge node with this program version cannot run the check; empty: it can.
std::string why_edge_is_too_old(const monitor_definition& x, const std::string& version);

} // namespace overwatch
