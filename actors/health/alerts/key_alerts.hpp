#pragma once

#include "actors/health/alerts/alert_book.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

inline constexpr std::string_view key_resource_type = "access_key";

inline bool is_key_alert(const alert_record& x) {
  return x.resource_type == key_resource_type && x.monitor.empty() && x.metric.empty();
}

/// Keeps a warning open for each access key from `notice` before its expiry until it is revoked, or until `notice`
/// after its expiry. A key that is valid for no longer than `notice` is meant to expire soon, and gets none. The alerts
/// follow from the stored keys and the time, so a new leader reaches the same result.
class key_alerts {
public:
  static constexpr std::chrono::days notice{7};

  /// Takes a key's stored document; null: it was revoked.
  void set(const std::string& name, const std::string* document);

  /// Brings the alerts up to date. Call it regularly once all keys are loaded; it is cheap while nothing changes.
  void report(alert_book& alerts, timestamp now);

private:
  std::map<std::string, timestamp> expiries_; // of the keys that get a warning
  std::optional<timestamp> reported_at_;      // none: a key has changed since
  timestamp next_change_;                     // of any alert, after `reported_at_`
};

} // namespace overwatch
