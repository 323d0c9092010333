#pragma once

#include "messages/alert.hpp"
#include "messages/monitor.hpp"

#include <algorithm>
#include <array>
#include <string_view>

/// Availability is whether a service works. Severity is how urgently somebody must act: a certificate that expires
/// tomorrow is critical, but no outage. Uptime, the status page and dependencies go by availability.
namespace overwatch {

/// The metrics that measure whether a resource works at all.
inline constexpr std::array<std::string_view, 11> availability_metrics{"up",
                                                                       "reachable",
                                                                       "running",
                                                                       "exists",
                                                                       "writable",
                                                                       "intact",
                                                                       "agent_active",
                                                                       "workspace_exists",
                                                                       "database_reachable",
                                                                       "plugin_status",
                                                                       "report_age"};

/// The empty name stands for the check as a whole.
inline bool measures_availability(std::string_view metric) {
  return metric.empty() || std::ranges::find(availability_metrics, metric) != availability_metrics.end();
}

/// True for a metric that announces a future failure, and that users of the service do not notice until then.
inline bool is_advance_warning(std::string_view metric) {
  return metric == "certificate_days" || metric == "cluster_certificate_days";
}

inline bool is_outage(const metric_reading& x) {
  return x.status == health_status::unhealthy ||
         (x.status == health_status::critical && measures_availability(x.metric));
}

/// False for a resource without data, because its availability is unknown.
inline bool is_outage(const resource_state& x) {
  return x.status == health_status::unhealthy || (x.status == health_status::critical && x.readings.empty()) ||
         std::ranges::any_of(x.readings, [](const auto& one) { return is_outage(one); });
}

/// True if the alert reports that its resource does not work, or that it is unknown whether it does.
inline bool may_be_outage(const alert_record& x) {
  return x.no_data ? measures_availability(x.metric)
                   : x.severity == health_status::unhealthy ||
                       (x.severity == health_status::critical && measures_availability(x.metric));
}

} // namespace overwatch
