#pragma once

#include "runtime/cli/client/body_flags.hpp"

/// The options that say what a monitor is: of `monitors add`, `set` and `test`.
namespace overwatch::cli {

/// They set the field `thresholds`, which has an object for each metric.
void add_threshold_options(body_flags& body);

void add_monitor_options(body_flags& monitor, bool kind_needed);

/// `METRIC=NUMBER`
std::pair<std::string, double> metric_value(const std::string& text, const char* flag);

} // namespace overwatch::cli
