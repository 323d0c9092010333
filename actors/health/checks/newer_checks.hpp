#pragma once

#include "actors/health/checks/monitor_book.hpp"

#include <string>

/// What a monitor may ask for since `checks_format`. An older node would ignore it, or refuse it without an alert.
namespace overwatch {

/// Fails with `unavailable` if a cluster with this storage format cannot have the monitor.
failure check_monitor_format(const monitor_book& book, const put_monitor_request& x, uint32_t format);

/// Why an edge node with this program version cannot run the check; empty: it can.
std::string why_edge_is_too_old(const monitor_definition& x, const std::string& version);

} // namespace overwatch
