#pragma once

#include "actors/seams/handler.hpp"

#include <string>

namespace overwatch {

/// Makes the handlers of health checks, security scans and backups store their last completed run on `node` as a KV
/// key under `machine_report_prefix`, where it outlives the retention of its task. The value has the fields of a task
/// in the REST API that describe a result.
void keep_machine_reports(handler_registry& handlers, const std::string& node);

} // namespace overwatch
