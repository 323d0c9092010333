#pragma once

#include "actors/seams/handler.hpp"
#include "runtime/tasks/obd2/diagnostic_options.hpp"

namespace overwatch::obd2 {

/// Runs a task of type `obd2_diagnostic`: reads a vehicle, watches it, clears its codes, or says lines to its adapter.
outcome run_diagnostic(const attempt_context& ctx, const diagnostic_options& options);

/// Registers it.
void add_diagnostic_handler(handler_registry& registry, diagnostic_options options);

} // namespace overwatch::obd2
