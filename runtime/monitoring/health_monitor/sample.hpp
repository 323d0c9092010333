#pragma once

#include "messages/time.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::health_monitor {

/// A value of a metric, as a row of `health_metrics` has it.
struct sample {
  std::string resource_type; ///< agent, workspace, filesystem, memory, cpu
  std::string resource_id;
  std::string metric;
  double value = 0;
  double warning = 0;
  double critical = 0; ///< below the warning: low values are bad
  std::string unit;
};

/// In the words of the file: at or beyond the warning a metric is `unhealthy`. Ascending.
enum class level : uint8_t { healthy, unhealthy, critical };
std::string_view name_of(level x);
level level_of(const sample& x);

/// The newest alert of a metric that the file has.
struct last_alert {
  level severity = level::healthy;
  timestamp written_at;
  bool resolved = false;
};

enum class alert_change : uint8_t {
  none,
  write,   ///< a new row; earlier ones stay open until the metric is healthy
  reopen,  ///< it is bad again, too soon for a new row
  resolve, ///< it is over
};

alert_change change_of(level now_is, const std::optional<last_alert>& last, timestamp now,
                       std::chrono::seconds cooldown);

/// `cpu_usage_percent is 97.5% (threshold: 80.0)`
std::string message_of(const sample& x);

/// The values of an alert as JSON.
std::string metadata_of(const sample& x);

/// `2026-12-20T10:00:00.000000`: UTC, without a zone.
std::string file_time(timestamp time);

} // namespace overwatch::health_monitor
