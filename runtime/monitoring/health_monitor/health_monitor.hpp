#pragma once

#include "actors/seams/probe.hpp"
#include "runtime/cli/client/cli.hpp"

namespace overwatch {

/// The whole of `overwatch health-monitor`: does what `call` says and returns the exit status, 0 or 1. What people read
/// goes to `console.out`, the log of `start` to `console.err`.
int run_health_monitor(const health_monitor_call& call, const cli::console& console, const probe_registry& probes);

} // namespace overwatch
