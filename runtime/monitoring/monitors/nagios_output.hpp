#pragma once

#include "actors/seams/probe.hpp"
#include "runtime/platform/system/system_program.hpp"

namespace overwatch::monitors {

/// Converts the result of a Nagios plugin that ran to its end; the caller sets `resource_id`. Exit codes 0 to 2 become
/// the metric `plugin_status`, whose note is the first line of output. Any other code makes the finding `unreachable`.
/// Each item of performance data becomes a metric, up to `max_metrics_of_resource`; malformed items are skipped.
probe_finding read_nagios_output(const program_answer& plugin);

} // namespace overwatch::monitors
