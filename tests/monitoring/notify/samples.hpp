#pragma once

#include "runtime/monitoring/notify/alert_message.hpp"

#include <string>

namespace overwatch {

inline timestamp time_of(int64_t seconds) { return timestamp{std::chrono::seconds{seconds}}; }

constexpr int64_t night = 1'798'081'800; // 2026-12-24 03:10:00 UTC

/// A disk that is nearly full.
inline alert_record full_disk() {
  alert_record x;
  x.id = *parse_task_id("01935000-0000-7000-8000-00000000002a");
  x.monitor = "disks";
  x.resource_type = "disk";
  x.resource_id = "/srv";
  x.metric = "used_percent";
  x.node = "db1";
  x.severity = health_status::critical;
  x.reading.metric = x.metric;
  x.reading.value = 96.25;
  x.reading.unit = "%";
  x.reading.limits.warning = 90;
  x.reading.limits.critical = 95;
  x.message = "The disk is nearly full.";
  x.started_at = time_of(night);
  x.changed_at = time_of(night + 60);
  return x;
}

inline alert_record with_end(alert_record x, int64_t seconds) {
  x.state = alert_state::resolved;
  x.resolved_at = time_of(seconds);
  x.changed_at = *x.resolved_at;
  return x;
}

inline alert_message message_of(std::vector<alert_record> alerts, std::string receiver = "ops") {
  alert_message x;
  x.id = "01935000-0000-7000-8000-000000000001";
  x.time = time_of(night + 90);
  x.receiver = std::move(receiver);
  x.group = "db1";
  x.alerts = std::move(alerts);
  return x;
}

} // namespace overwatch
