#include "config/settings/heady_options.hpp"

namespace overwatch {

std::vector<option> heady_client_options() {
  constexpr int64_t day = 86'400;
  constexpr int64_t most_requests = 10'000'000;
  return {
    {"monitors.cpu-warning", "%", [](settings& s) -> value_ref { return &s.monitors.cpu_warning; }, between(1, 100),
     "ALERT_CPU_WARNING", "", false, "CPU usage at which this machine is degraded, unless a monitor overrides it", ""},
    {"monitors.cpu-critical", "%", [](settings& s) -> value_ref { return &s.monitors.cpu_critical; }, between(1, 100),
     "ALERT_CPU_CRITICAL", "", false, "CPU usage at which this machine is critical", ""},
    {"monitors.memory-warning", "%", [](settings& s) -> value_ref { return &s.monitors.memory_warning; },
     between(1, 100), "ALERT_MEMORY_WARNING", "", false, "memory usage at which this machine is degraded", ""},
    {"monitors.memory-critical", "%", [](settings& s) -> value_ref { return &s.monitors.memory_critical; },
     between(1, 100), "ALERT_MEMORY_CRITICAL", "", false, "memory usage at which this machine is critical", ""},
    {"monitors.status-title", "", [](settings& s) -> value_ref { return &s.monitors.status_title; }, any_text, "", "",
     false, "title of the public status page", ""},
    {"heady.metrics-interval", "", [](settings& s) -> value_ref { return &s.heady.metrics_interval; }, between(0, day),
     "HC_MONITORING_ENABLED HC_MONITORING_INTERVAL_MS MONITORING_INTERVAL_MS", "", false,
     "interval between machine samples for Heady clients, until the `system` monitor is edited; 0: disabled", ""},
    {"heady.metrics-history", "samples", [](settings& s) -> value_ref { return &s.heady.metrics_history; },
     between(1, 1'000'000), "METRICS_HISTORY_SIZE", "", false, "number of recent machine samples kept in memory",
     "about 100 bytes each"},
    {"heady.task-log", "entries", [](settings& s) -> value_ref { return &s.heady.task_log; }, between(1, 100),
     "TASK_LOG_MAX_SIZE", "", false, "number of recent task log entries returned to Heady clients", ""},
    {"heady.rate-limit", "requests", [](settings& s) -> value_ref { return &s.heady.rate_limit; },
     between(0, most_requests), "", "", false,
     "maximum requests per minute to the Heady API for each access key, or each address without a key; 0: unlimited",
     ""},
    {"heady.health-rate-limit", "requests", [](settings& s) -> value_ref { return &s.heady.health_rate_limit; },
     between(0, most_requests), "", "", false, "like heady.rate-limit, for the health routes", ""},
    {"heady.execute-rate-limit", "requests", [](settings& s) -> value_ref { return &s.heady.execute_rate_limit; },
     between(0, most_requests), "", "", false, "like heady.rate-limit, for POST /api/task/execute", ""},
    {"heady.api-key", "", [](settings& s) -> value_ref { return &s.heady.api_key; }, secret_text,
     "HC_AUTOMATION_API_KEY", "", false,
     "secret that grants the operator role on this node, in addition to the cluster's access keys; not accepted on the "
     "command line, which all local users can read",
     ""},
    {"heady.api-key-file", "", [](settings& s) -> value_ref { return &s.heady.api_key_file; }, any_text, "", "", false,
     "file that contains the secret, instead of heady.api-key", ""},
  };
}

} // namespace overwatch
