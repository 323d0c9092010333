#pragma once

#include "http/api/api_options.hpp"
#include "messages/monitor.hpp"

#include <string>
#include <vector>

namespace overwatch::http {

/// The thresholds of a monitor whose metric its checks can never report, usually because the name is misspelt.
///
/// They affect only what the API shows. Alerts, uptime and the status page follow the results of the checks.
class unknown_metrics {
public:
  unknown_metrics(const api_options& options, const monitor_definition& x);

  /// Names them and lists the monitor's metrics. Empty if there are none.
  const std::string& warning() const { return warning_; }

  /// Changes `healthy` to `no_data` in each resource that has no pushed value for one of them. Returns the status of
  /// the monitor, in which this hides no fault of another resource.
  health_status mark(std::vector<resource_state>& resources) const;

private:
  std::vector<std::string> names_;
  std::string warning_;
};

} // namespace overwatch::http
